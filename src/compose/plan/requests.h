// What the engine is asked to make for a project. Names and labels are Docker Compose's.
#pragma once
#include <map>
#include <string>

#include "base/json.h"
#include "compose/project.h"

namespace panal::compose {

/// SHA-256 in hex.
using Digest = std::function<std::string(std::string_view)>;

struct ContainerParams {
  std::string service;
  int number = 1;
  std::string name;
  std::string slug;          // of `run`: 64 hex digits; empty: one of the service's own
  bool use_aliases = false;  // of `run`: reachable by the service's names, too
  bool auto_remove = false;
  std::string image_id;
  std::string hash;
  std::string replaces;  // the container in whose place it comes
  /// Of the replaced container: where a volume without a name lies, and which one it is.
  std::map<std::string, std::string> anonymous_volumes;
};

/// Containers that others refer to, by service.
struct ContainerRef {
  std::string id;
  std::string name;
};
using ContainerRefsByService = std::map<std::string, std::vector<ContainerRef>>;

std::string service_image(const Project& project, const std::string& service);
std::string service_container_name(const Project& project, const std::string& service, int number);

/// The service with its references to others' namespaces and volumes made ones to containers: what is hashed.
YamlNode resolve_container_references(const YamlNode& service, const ContainerRefsByService& running);

/// Of POST /containers/create. `service` has gone through resolve_container_references().
Result<JsonObject> make_container_request(const Project& project, const YamlNode& service,
                                          const ContainerParams& params,
                                          const ContainerRefsByService& running);
/// Of POST /networks/create and /volumes/create; `key`: the name in the file.
JsonObject make_network_request(const Project& project, const std::string& key, const Digest& digest);
JsonObject make_volume_request(const Project& project, const std::string& key, const Digest& digest);
/// Whether a network with this config hash label matches the file, whichever version of Compose created it.
bool is_current_network(const Project& project, const std::string& key, const std::string& hash,
                        const Digest& digest);
/// The content of a seccomp profile that `security_opt` names, as compact JSON.
Result<std::string> seccomp_profile(const Project& project, const std::string& path);

/// A file that is put into a container: secrets and configs whose content is in the project, before it
/// starts.
struct InjectedFile {
  std::string path;
  std::string content;
  uint32_t mode = 0444;
  uint32_t uid = 0;
  uint32_t gid = 0;
  int64_t mtime = 0;  // of its last change, in seconds since 1970
};
Result<std::vector<InjectedFile>> injected_files(const Project& project, const YamlNode& service);
/// A tar archive of them.
std::string make_tar_archive(const std::vector<InjectedFile>& files);

}  // namespace panal::compose
