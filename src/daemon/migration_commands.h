// The modes of panald that `panal migrate` runs instead of a daemon.
#pragma once
#include <string>
#include <vector>

namespace panal {

// Implements --check-import, which changes nothing. It reads Docker's Containers and Networks, and the
// Networks, Secrets, Configs and Services of its Swarm, as JSON from stdin. It prints the Errors and Warnings
// of the settings in `args`, and the objects that an import would reject, as Rejected entries with a Kind, a
// Name and a Message.
int print_import_problems(const std::vector<std::string>& args);

// Implements --forget-imports. It deletes the records of everything but images from a stopped daemon's data
// root, and no files.
int forget_imports(const std::string& data_root);

// Implements --pin-data-root. See data_root_records.h.
int run_pin_data_root();

}  // namespace panal
