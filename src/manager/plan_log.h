// Writes the leader's decisions to the debug log, so that `--log-level debug` shows how each task was
// created, where it was scheduled or why it was not, and how it ended.
#pragma once
#include "store/store.h"

namespace panal {

// `store` is the state from which the command was planned.
void log_plan(const Store& store, const Command& command);

}  // namespace panal
