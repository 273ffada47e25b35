"""The classes have the names and bases of the frameworks' errors."""

import pytest

from karasu._memory_errors import memory_event

JAX = "RESOURCE_EXHAUSTED: Out of memory while trying to allocate 6291456 bytes."


@pytest.mark.parametrize(
    ("name", "base", "text", "has_gpus", "want"),
    [
        ("OutOfMemoryError", RuntimeError, "HIP out of memory.", True, "gpu-oom"),
        ("AcceleratorError", RuntimeError, "HIP error: out of memory", True, "gpu-oom"),
        ("RuntimeError", RuntimeError, "MPS backend out of memory", False, "gpu-oom"),
        ("RuntimeError", RuntimeError, "CUBLAS_STATUS_ALLOC_FAILED", True, "gpu-oom"),
        ("OutOfMemoryError", MemoryError, "Out of memory allocating 8 bytes", True, "gpu-oom"),
        ("JaxRuntimeError", RuntimeError, JAX, True, "gpu-oom"),
        ("JaxRuntimeError", RuntimeError, JAX, False, "oom"),
        ("RuntimeError", RuntimeError, "DefaultCPUAllocator: out of memory", True, "oom"),
        ("MemoryError", MemoryError, "", True, "oom"),
        ("ValueError", ValueError, JAX, True, "gpu-oom"),
        ("ValueError", ValueError, "RESOURCE_EXHAUSTED: No space left on device", True, None),
        ("ValueError", ValueError, "out of memory", True, None),
    ],
)
def test_each_lack_of_memory_is_recognised(name, base, text, has_gpus, want):
    assert memory_event(type(name, (base,), {})(text), has_gpus=has_gpus) == want
