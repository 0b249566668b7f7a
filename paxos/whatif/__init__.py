"""Model checking that starts from an event of a real or simulated run: the what-if analysis.

The log up to that event is turned into the state of every node. The model checker then reports
whether a rule can still be violated and which values can still be chosen. The package connects
log replay (:mod:`paxos.conformance`) and the search (:mod:`paxos.explorer`), which do not import
each other. Like those two packages, this one does no I/O: it takes events and returns JSON.

``moment``          selection of the event and the instance;
``missing``         detection of earlier events that are missing from the log;
``reconstruction``  each node's memory, disk and sent messages at that event;
``bounds``          the bounds of the search;
``value_search``    the search for the values that the correct protocol can still choose;
``full_search``     the search for broken protocols and disk faults;
``manual_steps``    export of the run, followed by a counterexample, as one scenario;
``answer``          the entry point and its JSON result.

Part: the bug finders.
"""

from paxos.whatif.answer import DEFAULT_BALLOTS, MAX_BOUNDS, whatif
from paxos.whatif.moment import WhatIfError, variant_of
from paxos.whatif.reconstruction import NodeNow, Now, reconstruct

__all__ = [
    "DEFAULT_BALLOTS",
    "MAX_BOUNDS",
    "NodeNow",
    "Now",
    "WhatIfError",
    "reconstruct",
    "variant_of",
    "whatif",
]
