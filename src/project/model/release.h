// A release: everything that a project has at its home, resolved once. The swarm stores it for the home, and
// does not read it. Later releases of Panal must keep reading these keys.
#pragma once
#include "model/home.h"
#include "project/machine/engine.h"
#include "project/model/inputs.h"

namespace panal::project {

using compose::Variables;

struct ReleaseFile {
  std::string version = {};  // Only the state before a deployment has empty ones.
  bool is_env = false;       // It has the node's own values if someone has changed it there.
  bool is_observed = false;  // It was found in the directory, and no sender manages it.
  bool is_seed = false;      // It is written only if it is absent, and then is data.
  bool is_private = false;   // It must not be created readable by everyone.
  std::string link = {};     // the target, if it is a link
};
using Manifest = std::map<std::string, ReleaseFile>;  // by absolute path

// A service that runs as containers at home. A placeholder stands for the ID of each of its `owners`.
struct ResolvedService {
  std::string name = {}, image_id = {}, platform = {};
  int replicas = 1;
  std::string container_name = {};  // that of the container which `request` creates
  std::string request = {};
  // The config hashes that versions of Compose give it, with Panal's first. A text with a placeholder has yet
  // to be hashed.
  std::vector<std::string> hashes = {};
  std::vector<compose::InjectedFile> files = {};  // Their content is in base64.
  std::string lifecycle = {};                     // its hooks and dependencies, in JSON
  std::vector<std::string> owners = {};           // the services whose namespaces or volumes it shares
  std::map<std::string, std::vector<std::string>> overlays = {};  // its aliases, by the swarm's network
};

// What decides whether a swarm service finds its data.
struct SwarmData {
  Mounts mounts = {};
  std::vector<std::string> constraints = {};  // in lower case, without spaces
};

// A container in a release of 0.22.
struct CapturedContainer {
  std::string name = {}, service = {}, image_id = {}, request = {};
  std::vector<compose::InjectedFile> files = {};
};

struct Release {
  compose::ProjectInputs inputs = {};  // the source
  std::string directory = {};
  std::string root = {};                          // It mirrors the root of the repository.
  bool is_in_data_root = false;                   // Panal has chosen the directory.
  Variables stored_variables = {};                // from --env
  std::vector<std::string> unset_variables = {};  // those that the files refer to without a default
  std::vector<std::string> swarm_services = {};
  std::string manifest = {};  // the digest of `files`; empty: there are none
  Manifest files = {};        // Only the home has them.
  bool waives_checkpoints = false;

  bool is_resolved =
      false;  // Otherwise, it is from 0.22, and has none of the following before read_release().
  bool is_captured = false;  // The containers were found like this, and may differ from the source.
  std::vector<ResolvedService> services = {};                      // each after its owners
  std::map<std::string, std::string> networks = {}, volumes = {};  // the requests that create them, by name
  std::map<std::string, std::string> other_network_hashes = {};    // those of Compose 5, where they differ
  std::map<std::string, SwarmData> swarm_data = {};                // by service
  std::optional<std::vector<CapturedContainer>> containers = {};

  const ResolvedService* find(const std::string& service) const;
  // Returns the Compose files that the loader starts with, or none if it rejects them now.
  std::vector<std::string> list_compose_files() const;
};

// The copy of the project from which a release comes. It does not make two releases differ.
struct ReleaseOrigin {
  std::string copy = {};  // the host and the directory
  std::string commit = {};
  int64_t time = 0;                      // of its last change, in Unix seconds
  std::string manifest = {};             // as in Release
  std::vector<std::string> images = {};  // the IDs of those of its services
};

// Gives the paths that files have once a project's directory has become another one.
class PathMove {
 public:
  PathMove(const std::string& directory, const std::string& root, const std::string& new_directory);

  const std::string& new_root() const { return to_; }
  std::string operator()(const std::string& path) const;
  template <class Value>
  void apply(std::map<std::string, Value>& files) const {
    for (auto& [path, value] : std::exchange(files, {})) files[(*this)(path)] = std::move(value);
  }

 private:
  std::string from_, to_;
};

// Returns the release as it is once its directory has become `directory`. A mount's source stays if it is one
// of `fixed`, which a file has named by its absolute path.
Release relocate(Release release, const std::string& directory, const std::set<std::string>& fixed);
template <class A>
void fields(A& a, ReleaseFile& file) {
  a("Version", file.version);
  a.opt("Env", file.is_env);
  a.opt("Observed", file.is_observed);
  a.opt("Seed", file.is_seed);
  a.opt("Private", file.is_private);
  a.opt("Link", file.link);
}
template <class A>
void fields(A& a, Mount& mount) {
  a("Source", mount.source);
  a.opt("Writable", mount.is_writable);
  a.opt("Subpath", mount.subpath);
}
template <class A>
void fields(A& a, SwarmData& data) {
  a.opt("Mounts", data.mounts);
  a.opt("Constraints", data.constraints);
}
template <class A>
void fields(A& a, ResolvedService& service) {
  a("Name", service.name);
  a("ImageID", service.image_id);
  a.opt("Platform", service.platform);
  a("Replicas", service.replicas);
  a("ContainerName", service.container_name);
  a("Request", service.request);
  a("Hashes", service.hashes);
  a.opt("Files", service.files);
  a.opt("Lifecycle", service.lifecycle);
  a.opt("Owners", service.owners);
  a.opt("Overlays", service.overlays);
}
template <class A>
void fields(A& a, CapturedContainer& container) {
  a("Name", container.name);
  a("Service", container.service);
  a("ImageID", container.image_id);
  a("Request", container.request);
  a.opt("Files", container.files);
}
template <class A>
void fields(A& a, Release& release) {
  a("Inputs", release.inputs);
  a("Directory", release.directory);
  a("Root", release.root);
  a.opt("InDataRoot", release.is_in_data_root);
  a.opt("StoredVariables", release.stored_variables);
  a.opt("UnsetVariables", release.unset_variables);
  a.opt("SwarmServices", release.swarm_services);
  a.opt("Manifest", release.manifest);
  a.opt("NoCheckpoints", release.waives_checkpoints);
  a.opt("Resolved", release.is_resolved);
  a.opt("Captured", release.is_captured);
  a.opt("Services", release.services);
  a.opt("Networks", release.networks);
  a.opt("Volumes", release.volumes);
  a.opt("OtherNetworkHashes", release.other_network_hashes);
  a.opt("SwarmData", release.swarm_data);
  if (A::kReading) a("Containers", release.containers);
}
template <class A>
void fields(A& a, ReleaseOrigin& origin) {
  a("Copy", origin.copy);
  a.opt("Commit", origin.commit);
  a("Time", origin.time);
  a.opt("Manifest", origin.manifest);
  a.opt("Images", origin.images);
}

}  // namespace panal::project

namespace panal::compose {

template <class A>
void fields(A& a, InjectedFile& file) {
  a("Path", file.path);
  a("Content", file.content);
  a("Mode", file.mode);
  a("UID", file.uid);
  a("GID", file.gid);
}

}  // namespace panal::compose
