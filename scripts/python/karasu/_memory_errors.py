"""Recognition of out-of-memory errors, without importing a framework."""

from __future__ import annotations

# Errors are often wrapped. The limit guards against a cycle of causes.
MAX_CAUSES = 10

# How PyTorch, JAX and their libraries word a failed allocation, for any vendor's GPUs.
ALLOCATION_FAILURES = ("out of memory", "alloc_failed")


def _may_be_from_allocator(error: BaseException) -> bool:
    """JAX raises a ValueError with XLA's status in every call of a function but the first."""
    is_from_xla = isinstance(error, ValueError) and str(error).startswith("RESOURCE_EXHAUSTED")
    return is_from_xla or isinstance(error, RuntimeError)


def memory_event(error: BaseException | None, *, has_gpus: bool) -> str | None:
    """Return the daemon's event for an error: "gpu-oom", "oom", or None if memory sufficed."""
    for _ in range(MAX_CAUSES):
        if error is None:
            break
        # PyTorch and CuPy use this name only for a device. CuPy's class is a MemoryError.
        if type(error).__name__ == "OutOfMemoryError":
            return "gpu-oom"
        text = str(error).lower() if _may_be_from_allocator(error) else ""
        if isinstance(error, MemoryError) or "defaultcpuallocator" in text:
            return "oom"
        if any(words in text for words in ALLOCATION_FAILURES):
            # JAX has one message for all devices, including the CPU.
            return "gpu-oom" if has_gpus or "resource_exhausted" not in text else "oom"
        error = error.__cause__
    return None
