"""The parts of the scenario format that only ``protocol: multi`` has.

Part: Multi-Paxos.
"""
