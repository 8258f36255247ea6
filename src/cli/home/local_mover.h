// Copies and moves the data on this machine.
#pragma once
#include <memory>

#include "project/machine/mover.h"

namespace panal::home {

// `bin_dir` has panal-unpack. The data root is the only part of a path that may lead through links.
std::unique_ptr<project::DataMover> make_local_mover(const std::string& bin_dir,
                                                     const std::string& data_root);

}  // namespace panal::home
