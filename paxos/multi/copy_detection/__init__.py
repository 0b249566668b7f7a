"""Detection of a node that runs on a copied or outdated directory, and so may have lost promises.

A *start* is one run of a node, from opening its directory until it stops. Nodes remember how far
each other's starts have written. Read ``witness`` first: it has the rules. ``refusals`` keeps a
node that they have stopped from voting after its restart.

Part: the library.
"""
