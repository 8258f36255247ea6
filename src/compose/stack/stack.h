// A project as a stack: what a swarm is asked to make for it. Names and labels are those of `docker stack
// deploy`.
#pragma once
#include "base/json.h"
#include "compose/project.h"

namespace panal::compose {

/// Ids that the engine has for what services refer to, by the name on the engine.
struct StackIds {
  std::map<std::string, std::string> secrets;
  std::map<std::string, std::string> configs;
};

inline const std::string kStackLabel = "com.docker.stack.namespace";

/// Loads the files by the rules of `docker stack deploy`, and warns about every field for which Compose's
/// rules give another value. Files that only Compose's rules accept are loaded by those.
Result<Project> load_stack(LoadOptions options, const ReadFile& read);

/// Whether every node has this network, so that a stack neither creates it nor has aliases in it.
bool is_node_network(std::string_view name);

/// "shop_web"; a name of the file's own stays.
std::string scoped_name(const std::string& stack, const std::string& key);

/// What a swarm cannot do for a service, each with its field: "services.web.privileged: why". Empty: nothing.
std::vector<std::string> rejected_stack_fields(const Project& project);
/// Fields without a meaning there, which change nothing that a user would miss.
std::vector<std::string> ignored_stack_fields(const Project& project);
/// A warning for each field that the project's dialect ignores although it would change how a task runs.
std::vector<std::string> unsupported_stack_field_warnings(const Project& project);

Result<JsonObject> make_stack_network_request(const Project& project, const std::string& stack,
                                              const std::string& key);
/// `section`: "secrets" or "configs"; `content` as it is.
JsonObject make_stack_file_request(const Project& project, const std::string& stack, std::string_view section,
                                   const std::string& key, std::string_view content);
/// Of POST /services/create.
Result<JsonObject> make_stack_service_request(const Project& project, const std::string& stack,
                                              const std::string& service, const std::string& image,
                                              const StackIds& ids);

}  // namespace panal::compose
