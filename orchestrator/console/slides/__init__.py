"""A recorded run as Markdown with Mermaid diagrams, for `paxos-lab diagram`.

Part: the core.
"""
