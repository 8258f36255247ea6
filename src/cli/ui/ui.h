// panal ui: the cluster's page in a browser.
#pragma once
#include "cli/ui/lab_handler.h"

namespace panal::cli {

/// From the floor that has it, before any command runs.
void register_lab(LabHandlerFactory factory, LabHostFinder finder);

}  // namespace panal::cli
