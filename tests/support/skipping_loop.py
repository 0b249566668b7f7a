"""An event loop with real sockets and virtual time, so that no test waits for a timer."""

import asyncio
import selectors


class SkippingSelector(selectors.DefaultSelector):
    """Advances a clock to the next timer whenever no socket is ready."""

    now_s = 0.0

    def select(self, timeout=None):
        ready = super().select(0 if timeout == 0 else 0.002)
        if timeout and not ready:
            self.now_s += timeout
        return ready


def run(main, selector=None):
    selector = selector or SkippingSelector()
    with asyncio.Runner(loop_factory=lambda: asyncio.SelectorEventLoop(selector)) as runner:
        runner.get_loop().time = lambda: selector.now_s
        runner.run(asyncio.wait_for(main(), 300))
