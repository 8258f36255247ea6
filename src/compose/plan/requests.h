// Builds the API requests that create a project's containers, networks and volumes on a single host. Names
// and labels are the same as those of Docker Compose. All functions are pure.
#pragma once
#include <map>
#include <string>

#include "base/json.h"
#include "compose/plan/convergence.h"
#include "compose/project.h"

namespace panal::compose {

// Returns the SHA-256 of its argument in hexadecimal.
using Digest = std::function<std::string(std::string_view)>;

// The values that distinguish one container from the others of its service.
struct ContainerParams {
  std::string service;
  int number = 1;
  std::string name;
  std::string slug;          // 64 hex digits for a one-off container, otherwise empty
  bool use_aliases = false;  // gives a one-off container the service's network aliases
  bool auto_remove = false;
  std::string image_id;
  std::string manifest_digest;  // that of its platform, if the image is an index
  std::string mounted_images;   // see mounted_images_label()
  std::string hash;
  std::string replaces;  // SERVICE-NUMBER of the container that this one replaces
  // The anonymous volumes of the replaced container: volume names by mount path.
  std::map<std::string, std::string> anonymous_volumes;
};

// A container that other services can refer to, through links, `volumes_from` or a shared namespace.
struct ContainerRef {
  std::string id;
  std::string name;
};
using ContainerRefsByService = std::map<std::string, std::vector<ContainerRef>>;

// Returns the service's `image`, or PROJECT-SERVICE if it has none.
std::string service_image(const Project& project, const std::string& service);
// Returns the service's `container_name`, or else PROJECT-SERVICE-NUMBER. COMPOSE_COMPATIBILITY selects the
// underscores of Compose 1 instead.
std::string service_container_name(const Project& project, const std::string& service, int number);

// Returns the service with its references to other services' namespaces and volumes replaced by container
// IDs. The ID is that of the service's first container in `running`, or empty if it has none. The config hash
// covers this form.
YamlNode resolve_container_references(const YamlNode& service, const ContainerRefsByService& running);

// Fails if a service whose namespace or volumes the service shares has no container in `running`.
Result<> check_container_references(const YamlNode& service, const std::string& name,
                                    const ContainerRefsByService& running);
// Fails if the service has a field that Panal cannot honor on a single host.
Result<> check_supported_fields(const YamlNode& service, const std::string& name);
// Returns the volumes and files that a container of the service mounts. The caller adds networks and images.
Attachments expected_mounts(const Project& project, const YamlNode& service);

// Returns the body of POST /containers/create. `service` must come from resolve_container_references().
Result<JsonObject> make_container_request(const Project& project, const YamlNode& service,
                                          const ContainerParams& params,
                                          const ContainerRefsByService& running);
// Return the bodies of POST /networks/create and POST /volumes/create. `key` is the resource's key in the
// file.
JsonObject make_network_request(const Project& project, const std::string& key, const Digest& digest);
JsonObject make_volume_request(const Project& project, const std::string& key, const Digest& digest);
// Whether a network with this config hash label matches the file, whichever version of Compose created it.
bool is_current_network(const Project& project, const std::string& key, const std::string& hash,
                        const Digest& digest);
// Returns the content of a seccomp profile that `security_opt` names, as compact JSON.
Result<std::string> seccomp_profile(const Project& project, const std::string& path);

// A file that the client copies into a container, such as a secret from a variable or a config with inline
// content.
struct InjectedFile {
  std::string path;
  std::string content;
  uint32_t mode = 0444;
  uint32_t uid = 0;
  uint32_t gid = 0;
};
// Returns the service's secrets and configs that come from `environment` or `content`. Fails if such a
// variable is not set, or if there are such files and the service is `read_only`.
Result<std::vector<InjectedFile>> injected_files(const Project& project, const YamlNode& service);

}  // namespace panal::compose
