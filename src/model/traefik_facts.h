// What an import has found out about Traefik's deployment. These facts are stored among Traefik's own
// options, under keys that Traefik does not have. Only this file's code reads and writes those keys. It does
// no I/O.
#pragma once
#include <vector>

#include "model/traefik_options.h"

namespace panal {

// An engine is identified by the ID of its network "none", which never changes.
struct TraefikFacts {
  // "import:version", since release 0.16.0. Without it, the ingress serves exactly the routers that 0.15.0
  // did, so an upgrade neither opens nor closes one.
  bool has_version2 = false;
  // "incomplete": Traefik's files or its static configuration could not be read.
  bool is_incomplete = false;
  // "container:networks": the names of Traefik's networks. It is empty if they are unknown.
  std::vector<std::string> networks = {};
  // "container:engine": the engine whose containers Traefik read. Releases before 0.16.0 do not store it, so
  // an upgrade applies no default rule.
  std::string engine = {};
  // "listen:NAME": the addresses of entry points on the host, by name. See traefik_entry_points.h.
  std::map<std::string, std::vector<std::string>> listeners = {};
  // "container:listener": if set, `listeners` apply only on this engine.
  std::string listener_engine = {};
  // "container:other": any other engine sets its own ID in its copy of the options. It is never stored.
  std::string other_engine = {};
  // "host:NAME": the addresses of Traefik's extra hosts, by name.
  std::map<std::string, std::string> hosts = {};
  // "file:PATH": the lines of its files of passwords, by path.
  std::map<std::string, std::string> password_files = {};

  bool operator==(const TraefikFacts&) const = default;
};

TraefikFacts read_traefik_facts(const TraefikOptions& options);
// An option keeps its spelling unless its fact has changed, because nodes compare digests of the options.
void write_traefik_facts(const TraefikFacts& facts, TraefikOptions& options);

// ---- The keys, for the commands and messages that name them

constexpr const char* kImportVersionOption = "import:version";
constexpr const char* kTraefikEngineOption = "container:engine";
constexpr const char* kTraefikNetworksOption = "container:networks";
std::string listener_option(const std::string& entry_point);

bool is_stored_traefik_fact(std::string_view key);
// Only such a key is case-sensitive.
bool is_password_file_option(std::string_view key);
// Checks the value that a user gives to a fact.
Result<> check_traefik_fact(std::string_view key, std::string_view value);

}  // namespace panal
