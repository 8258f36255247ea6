// What a release at home contains. The swarm stores it for the client at home, and does not read it. Later
// releases of Panal must keep reading these keys. This code does no I/O.
#pragma once
#include "compose/deploy/inputs.h"
#include "compose/plan/requests.h"
#include "compose/stack/diff.h"
#include "model/home.h"

namespace panal::compose {

// A container as it was found, for a state that no Compose file describes.
struct CapturedContainer {
  std::string name = {}, service = {}, image_id = {};
  std::string request = {};              // the body that creates it again
  bool was_started = false;              // Otherwise, a person has stopped it.
  std::vector<InjectedFile> files = {};  // Their content is in base64.
};

struct ReleaseContent {
  ProjectInputs inputs = {};
  std::string directory = {};
  std::string root = {};                          // It mirrors the root of the repository.
  bool is_in_data_root = false;                   // Panal has chosen the directory.
  Variables stored_variables = {};                // from --env
  std::vector<std::string> unset_variables = {};  // those that the files refer to without a default
  std::vector<std::string> swarm_services = {};
  std::string manifest = {};  // the digest of the list of files that Panal has written; empty: none
  // If these are set, they describe the release in place of `inputs`.
  std::optional<std::vector<CapturedContainer>> containers = {};
  std::map<std::string, std::string> networks = {};  // the bodies that create them again, by name
};

// The copy of the project from which a release comes. It does not make two releases differ.
struct ReleaseOrigin {
  std::string copy = {};  // the host and the directory
  std::string commit = {};
  int64_t time = 0;  // of its last change, in Unix seconds
  bool is_sent =
      false;  // It comes from another directory than the project's, so its deployment writes files.
  std::string manifest = {}, seeds = {};  // the digests of the lists of those files
};

// Returns the content with the paths that it has once the directory `from` has become `to`.
Result<ReleaseContent> relocate(const ReleaseContent& content, std::string from, std::string to);

// Returns the sources of the service's bind mounts, also of those that a volume's options make.
std::vector<std::string> list_bind_sources(const Project& project, const YamlNode& service);
// Returns those, and the files of its secrets and configs.
std::vector<std::string> list_mounted_paths(const Project& project, const YamlNode& service);
// Returns the local directories and files that its build reads.
std::vector<std::string> list_build_paths(const Project& project, const YamlNode& service);

// `extra` is whatever else restarts the service when it changes.
HomeService describe_home_service(const Project& project, const std::string& name,
                                  const std::string& image_id, const std::string& extra,
                                  const Digest& digest);
// Names the fields that differ. It shows no value that may be a secret.
std::vector<FieldChange> diff_compose_services(const YamlNode& before, const YamlNode& after);

template <class A>
void fields(A& a, FieldChange& change) {
  a("Field", change.field);
  a.opt("Before", change.before);
  a.opt("After", change.after);
  a.opt("Detail", change.detail);
}
template <class A>
void fields(A& a, InjectedFile& file) {
  a("Path", file.path);
  a("Content", file.content);
  a("Mode", file.mode);
  a("UID", file.uid);
  a("GID", file.gid);
}
template <class A>
void fields(A& a, CapturedContainer& container) {
  a("Name", container.name);
  a("Service", container.service);
  a("ImageID", container.image_id);
  a("Request", container.request);
  a("Started", container.was_started);
  a.opt("Files", container.files);
}
template <class A>
void fields(A& a, ReleaseContent& content) {
  a("Inputs", content.inputs);
  a("Directory", content.directory);
  a("Root", content.root);
  a.opt("InDataRoot", content.is_in_data_root);
  a.opt("StoredVariables", content.stored_variables);
  a.opt("UnsetVariables", content.unset_variables);
  a.opt("SwarmServices", content.swarm_services);
  a.opt("Manifest", content.manifest);
  if (A::kReading || content.containers) a("Containers", content.containers);
  a.opt("Networks", content.networks);
}
template <class A>
void fields(A& a, ReleaseOrigin& origin) {
  a("Copy", origin.copy);
  a.opt("Commit", origin.commit);
  a("Time", origin.time);
  a.opt("Sent", origin.is_sent);
  a.opt("Manifest", origin.manifest);
  a.opt("Seeds", origin.seeds);
}

}  // namespace panal::compose
