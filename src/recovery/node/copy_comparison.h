// Compares what this node has with a copy at the target. recovery/state/content_comparison.h has the rule.
#pragma once
#include "recovery/node/engine.h"
#include "recovery/state/content_comparison.h"

namespace panal {

// Returns whether the item's present files still have the data of `item.copy`. Fails if that is unknown.
Task<Result<bool>> has_data_of_copy(const BackupEngine& engine, BackupItem item,
                                    ContentComparison::Origin origin, Repository& repository);

}  // namespace panal
