// Implements COPY, ADD and WORKDIR on open directory trees. It computes the cache digest of the sources and
// writes the resulting layer, without modifying any tree.
//
// A tree is the root directory of a build context or of a stage, and is identified by its index in the job.
// The base is the root file system that the copy is applied to.
#pragma once
#include <vector>

#include "base/fd.h"
#include "image/copy_job.h"

namespace panal {

// The digest covers the names, types, modes, attributes, links and contents of the sources. It excludes times
// and the destination, and covers owners only for sources from a stage.
Result<CopyDigestLine> digest_copy(const CopyJob& job, const std::vector<Fd>& trees);
// Writes the layer that the copy adds to the root file system `base`, as a tar. Writes no bytes if the copy
// changes nothing.
Result<> write_copy(const CopyJob& job, const std::vector<Fd>& trees, int base, int output_fd);

}  // namespace panal
