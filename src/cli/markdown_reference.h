// Generates docs/reference/cli.md from the command tables.
#pragma once
#include <string>

namespace panal::cli {

std::string markdown_reference();

}  // namespace panal::cli
