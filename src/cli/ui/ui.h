// Implements `panal ui`, which serves the web UI and opens it in a browser.
#pragma once
#include "cli/ui/lab_handler.h"

namespace panal::cli {

// Gives `panal ui` access to the lab, which is a higher layer. main() calls this before any command runs.
void register_lab(LabHandlerFactory factory, LabHostFinder finder);

}  // namespace panal::cli
