// Parses the exporters of a solve request, which carry `--output`, `--load` and `--push`. Each option takes
// effect, is reported as ignored, or is rejected by name.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "buildkit.pb.h"

namespace panal {

struct BuildOutput {
  enum class Kind {
    kImage,      // the local image store
    kDirectory,  // the files, in a directory of the client
    kTar,        // the files, as a tar archive
    kArchive,    // the image, in the format of `docker save`
    kLayout,     // the image in an OCI layout directory of the client
  };
  Kind kind = Kind::kImage;
  std::vector<std::string> names;
  bool push = false;
  bool by_digest = false;  // pushes to the repositories of `names` without a tag
  // Manifest annotations by platform. The key "" applies to all platforms.
  std::map<std::string, std::map<std::string, std::string>> annotations;
  std::map<std::string, std::string> index_annotations;
  // Whether files go into one directory for each platform. By default, they do in a multi-platform build.
  std::optional<bool> platform_split;
  std::string source_date_epoch;
  std::vector<std::string> ignored;  // "name=value" of options that cause a warning
};

// Docker does not fail a build over exporter options. Unknown options, and those that select another encoding
// of the same result, are listed in `ignored`. An unsupported option that would change the content is
// rejected by name.
Result<std::vector<BuildOutput>> parse_outputs(const buildkit::SolveRequest& request);

}  // namespace panal
