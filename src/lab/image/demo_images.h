// Creates the demo images of a lab, whose nodes cannot reach a registry. "saludos" is a web server that
// responds with its hostname and version. Version 3 crashes at startup, to demonstrate a rollback.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

// Imports the images into the daemon at `host` (unix://PATH); the other nodes fetch them from it. The
// function creates and removes `scratch_dir`.
Result<> load_demo_images(const std::string& host, const std::string& scratch_dir);

}  // namespace panal
