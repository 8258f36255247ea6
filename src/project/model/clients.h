// Reads from a release which services use which others. This code does no I/O.
#pragma once
#include "project/model/release.h"

namespace panal::project {

// Returns, by service, the others that it names: by `depends_on`, by `links`, or by a host name in its
// environment or command. A connection pooler passes its own on.
std::map<std::string, std::set<std::string>> find_named_services(const Release& release);
// Whether the reference is that of a well-known database server.
bool is_database_image(const std::string& reference);
// Whether such a server has its latest writes only in memory until it stops.
bool is_memory_database_image(const std::string& reference);

}  // namespace panal::project
