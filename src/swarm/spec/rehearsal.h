// Decides what the rehearsal of a restore must not use, because the original may still run. It does no I/O.
#pragma once
#include "store/store.h"

namespace panal {

inline bool is_rehearsal(const Store& store) { return store.cluster.restore_holds.contains(kRehearsalHold); }

// Returns the directory of the host that the options of a `local` volume bind, or an empty string.
std::string bound_directory(const Labels& options);
// Whether a mount of this volume could disturb another machine's. Even for a reader, a plugin may detach the
// volume from there.
bool is_shared_storage(const std::string& driver, const Labels& options, bool is_read_only);
// Whether other machines see the addresses of the network's containers.
bool is_physical_network(const Network& network);
// A rehearsal replaces such a driver with kRehearsalLogDriver.
bool is_remote_log_driver(const std::string& name);
inline constexpr const char* kRehearsalLogDriver = "json-file";

// Returns why a rehearsal must not run the task, such as "it is a scheduled job", or an empty string.
std::string find_rehearsal_conflict(const Store& store, const ClusterTask& task);

}  // namespace panal
