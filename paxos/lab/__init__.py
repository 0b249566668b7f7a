"""The lab: plays a script on any world, and tells what it does in the same words on each.

``script`` what is played · ``run`` the player, and what is left of a run · ``stage`` one step ·
``faults`` applied, told and undone, by the ``ledger`` · ``operations`` what clients ask ·
``world`` all that the lab knows of processes, containers or virtual time.
"""
