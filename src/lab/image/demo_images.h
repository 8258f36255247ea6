// Images that a playground has from its start, since its nodes reach no registry: "saludos", a web
// application that greets with its host's name, in three versions. The third one does not start: a bad update
// to roll back.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

/// `engine`: unix://PATH; the other nodes of its swarm get them from there. `room`: a folder to be made and
/// removed.
Result<> load_demo_images(const std::string& host, const std::string& scratch_dir);

}  // namespace panal
