// The texts in a task's status from which managers learn why the task failed. A status has no typed cause,
// and nodes of all releases send these texts, so they are part of the wire format.
#pragma once

namespace panal {

// TaskStatus::message while the container starts. It remains if the start fails.
inline constexpr const char* kTaskStartingMessage = "starting";
// The endings of TaskStatus::error.
inline constexpr const char* kTaskOutOfMemorySuffix = "out of memory";
inline constexpr const char* kTaskUnhealthySuffix = "unhealthy container";

}  // namespace panal
