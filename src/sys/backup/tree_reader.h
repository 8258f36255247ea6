// Implements ReadTree with system calls.
#pragma once
#include "io/tree_reader.h"

namespace panal {

Result<> read_live_tree(const std::string& root, TreeVisitor& visitor);

}  // namespace panal
