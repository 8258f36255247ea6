// Where the labels stand by which something is asked of the swarm. One that stands elsewhere, or is misspelt,
// would do nothing: so it is refused when it is written. Other labels are the users' own.
#pragma once
#include "base/result.h"
#include "model/cluster.h"

namespace panal {

enum class LabelScope { kService, kNode, kSecret, kSwarm };

/// Why this label does nothing there; empty: it may stand there.
std::string explain_ineffective_label(const std::string& label, LabelScope scope);
/// kInvalid for such a label, unless it was there before.
Result<> check_label_scope(const Labels& labels, const Labels& before, LabelScope scope);

}  // namespace panal
