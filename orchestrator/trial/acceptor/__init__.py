"""An acceptor alone: the lab asks as a guest, kills, and asks again. Begin in ``parts``."""
