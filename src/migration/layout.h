// Reads the settings and directories of both engines, and chooses where the data goes. It changes nothing.
#pragma once
#include "migration/host.h"
#include "migration/inventory.h"
#include "migration/journal.h"
#include "migration/settings.h"

namespace panal::migration {

struct Options {
  Scope scope = Scope::kHost;
  std::vector<std::string> skip;
  std::string data_root;                       // empty: choose one
  std::map<std::string, std::string> secrets;  // the Base64 content of templated secrets, by name
};

// What does not change between two readings of the inventory.
struct Layout {
  Journal journal;  // has the paths, and is not saved yet
  Settings docker_settings;
  Result<Settings> settings;     // Panal's after the migration
  bool needs_data_root = false;  // Only a copy or a directory inside Docker's could hold the volumes.
};

// Fails if no dockerd runs as docker.service.
Result<Layout> read_layout(const Host& host, const Options& options);
// Whether the volume's data cannot be renamed into the data root.
bool needs_copy(const Journal& journal, const std::string& volume);
// Returns the objects other than images that Panal has, as KIND/NAME.
Result<std::vector<std::string>> list_panal_objects(const Host& host, const std::string& data_root);

// Returns the directory with which the end of the migration, an uninstallation or the removal of Docker would
// delete `data_root`.
std::optional<std::string> find_deleted_parent(const std::string& data_root);

}  // namespace panal::migration
