// Where the labels stand by which something is asked of the swarm. One that stands elsewhere, or is misspelt,
// would do nothing: so it is refused when it is written. Other labels are the users' own.
#pragma once
#include "base/result.h"
#include "model/cluster.h"

namespace panal {

enum class LabelOf { kService, kNode, kFile, kSwarm };

/// Why this label does nothing there; empty: it may stand there.
std::string why_idle(const std::string& label, LabelOf object);
/// kInvalid for such a label, unless it was there before.
Result<> check_places(const Labels& labels, const Labels& before, LabelOf object);

}  // namespace panal
