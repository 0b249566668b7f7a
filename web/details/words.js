// Texts of the details view.

export const detailWords = {
  beganEarlier:
    "This instance began before this run, so a value may have been chosen already. Only this run's events are listed here.",
  unreported: "its last write may have reached the disk",
  noBallotsInRun: "No ballot has started in this run.",
  /** @param {number} count */
  moreEvents: (count) => `and ${count.toLocaleString("en")} more`,
};
