// `--output`, `--load`, `--push`: what becomes of a build's result, as BuildKit's clients ask for it.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "kit.pb.h"

namespace panal {

struct BuildOutput {
  enum class Kind {
    kImage,      // stays here
    kDirectory,  // the result's files, in a folder of the client
    kTar,        // the same as an archive
    kArchive,    // the image as `docker save` has it
    kLayout,     // the image in an OCI layout directory of the client
  };
  Kind kind = Kind::kImage;
  std::vector<std::string> names;
  bool push = false;
  bool by_digest = false;  // the image is pushed to the repositories of `names` without a tag
  /// Of the image's manifest, by platform; "": of all.
  std::map<std::string, std::map<std::string, std::string>> annotations;
  std::map<std::string, std::string> index_annotations;
  std::optional<bool> platform_split;  // of files: a directory for each platform; unset: if there are several
  std::string source_date_epoch;
  std::vector<std::string> ignored;  // "name=value" of the options that the user is warned about
};

/// Docker builds whatever options an exporter has. Those that ask for another encoding of the same result,
/// and unknown ones, are listed in `ignored`. An option that would change the content is rejected by name.
Result<std::vector<BuildOutput>> parse_outputs(const kit::SolveRequest& request);

}  // namespace panal
