// Implements TreeMover with calls that are relative to open directories.
#pragma once
#include "io/tree_mover.h"

namespace panal {

class LinuxTreeMover final : public TreeMover {
 public:
  Result<> move_entries(const std::string& from, const std::string& to,
                        const std::vector<std::string>& kept) override;
  Result<std::string> place(const std::string& from, const std::string& to, const std::string& saved_as,
                            const std::vector<std::string>& suffixes) override;
  Result<> remove_file(const std::string& path) override;
};

}  // namespace panal
