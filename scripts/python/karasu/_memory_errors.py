"""Recognition of out-of-memory errors, without importing a framework."""

from __future__ import annotations

# Errors are often wrapped. The limit guards against a cycle of causes.
MAX_CAUSES = 10


def memory_event(error: BaseException | None) -> str | None:
    """Return the daemon's event for an error: "gpu-oom", "oom", or None if memory sufficed."""
    for _ in range(MAX_CAUSES):
        if error is None:
            break
        # PyTorch raises RuntimeError or a subclass of it for both kinds of memory.
        text = str(error) if isinstance(error, RuntimeError) else ""
        if isinstance(error, MemoryError) or "DefaultCPUAllocator" in text:
            return "oom"
        if type(error).__name__ == "OutOfMemoryError" or "CUDA error: out of memory" in text:
            return "gpu-oom"
        error = error.__cause__
    return None
