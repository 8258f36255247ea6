// Loads a project as a swarm stack and builds the API requests that deploy it. Names and labels are the same
// as those of `docker stack deploy`. The functions here perform no I/O.
#pragma once
#include "compose/load/loader.h"
#include "model/service_request.h"
#include "model/stack.h"

namespace panal::compose {

// The IDs of the secrets and configs that services can refer to, by their names in the swarm.
struct StackIds {
  std::map<std::string, std::string> secrets;
  std::map<std::string, std::string> configs;
};

// Loads the files by the rules of `docker stack deploy`, and warns about every field for which Compose's
// rules give another value. Files that only Compose's rules accept are loaded by those.
Result<Project> load_stack(LoadOptions options, const ReadFile& read);

// Returns the name of a resource in the swarm, such as "shop_web".
std::string scoped_name(const std::string& stack, const std::string& key);

// Returns a message such as "services.web.cpuset: REASON" for each field that prevents the deployment.
std::vector<std::string> rejected_stack_fields(const Project& project);
// Returns the fields that a deployment ignores in either dialect.
std::vector<std::string> ignored_stack_fields(const Project& project);
// The same two for one service, without "services.NAME.".
std::vector<std::string> rejected_service_fields(const Project& project, const YamlNode& service);
std::vector<std::string> ignored_service_fields(const YamlNode& service);
// Returns a warning for each field that the project's dialect ignores although it would change how a task
// runs.
std::vector<std::string> unsupported_stack_field_warnings(const Project& project);

Result<JsonObject> make_stack_network_request(const Project& project, const std::string& stack,
                                              const std::string& key);
// Returns the Compose file's names of the settings in which an inspected network differs from that request.
std::vector<std::string> diff_network_options(const Json& existing, const Json& request);
// Returns the request body that creates a secret or a config. `section` is "secrets" or "configs". `content`
// is the raw data; the function encodes it.
JsonObject make_stack_file_request(const Project& project, const std::string& stack, std::string_view section,
                                   const std::string& key, std::string_view content);
// Returns the request that creates a service, without the labels of devices.h.
Result<ServiceRequest> make_stack_service_request(const Project& project, const std::string& stack,
                                                  const std::string& service, const std::string& image,
                                                  const StackIds& ids);

}  // namespace panal::compose
