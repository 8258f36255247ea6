// Implements raft::Core with raft_step() of libraft 0.22.1. Together with raft::Replica, it works around
// these bugs:
// - libraft records a membership change under the first index of its batch, so each change starts a batch.
// - Its rejection of a stale leader contains an uninitialized last index, so the shim fills it in.
// - Its rejection of a stale pre-vote lacks the higher term, so the shim fills it in.
// - A server that is not a voter in its own configuration neither votes nor forgets a silent leader, so the
//   shim does both.
// - It mishandles stray vote results and followers that have lost their log, so those messages are dropped.
//
// The shim is the C wrapper around libraft, whose names start with praft_. It reports the effects of a call
// through the on_ callbacks, which record them in the Effects of that call.
#pragma once
#include "raft/core.h"

namespace panal::raft {

std::unique_ptr<Core> make_libraft_core(const Settings& settings);

}  // namespace panal::raft
