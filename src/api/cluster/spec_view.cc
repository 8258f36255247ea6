#include "api/cluster/spec_view.h"

#include <set>

#include "model/cluster_json.h"
#include "swarm/control/services.h"

namespace panal {

namespace {

struct Section {
  std::string path;  // stored in ServiceSpec::sent_sections
  Json fallback;     // the value when the client sends nothing
  bool in_defaults;  // insertDefaults adds the section
};

// Returns the optional sections that the spec may have, in the order in which keep_sent() must process them.
// The stored form always has a restart policy, so its fields come first. It lacks empty privileges and mount
// options, so they come before their fields.
std::vector<Section> sections_of(const ServiceSpec& spec) {
  const int64_t delay = TaskRestartPolicy{}.delay;
  const int64_t monitor = UpdateConfig{}.monitor;
  std::vector<Section> sections = {
      {"TaskTemplate.ContainerSpec.DNSConfig", JsonObject{}, true},
      {"TaskTemplate.ContainerSpec.Privileges", JsonObject{}, false},
      {"TaskTemplate.ContainerSpec.Privileges.CredentialSpec", Json(nullptr), false},
      {"TaskTemplate.ContainerSpec.Privileges.SELinuxContext", Json(nullptr), false},
      {"TaskTemplate.ContainerSpec.Privileges.NoNewPrivileges", Json(false), false},
      {"TaskTemplate.Resources", JsonObject{}, true},
      {"TaskTemplate.RestartPolicy.Delay", Json(delay), true},
      {"TaskTemplate.RestartPolicy.Window", Json(0), false},
      {"TaskTemplate.RestartPolicy", JsonObject{{"Condition", "any"}, {"MaxAttempts", 0}}, true},
      {"TaskTemplate.Placement", JsonObject{}, true},
      {"UpdateConfig.Monitor", Json(monitor), true},
      {"RollbackConfig.Monitor", Json(monitor), true},
      {"EndpointSpec", JsonObject{{"Mode", "vip"}}, false}};
  const auto& mounts = spec.task.container.mounts;
  for (size_t i = 0; i < mounts.size(); ++i) {
    const std::string mount = "TaskTemplate.ContainerSpec.Mounts." + std::to_string(i);
    if (mounts[i].type == "tmpfs") sections.push_back({mount + ".TmpfsOptions", JsonObject{}, false});
    if (mounts[i].type != "volume") continue;
    sections.push_back({mount + ".VolumeOptions", JsonObject{}, false});
    sections.push_back({mount + ".VolumeOptions.DriverConfig", JsonObject{}, false});
  }
  return sections;
}

// Parses an array index in a section's path. Any other key yields an index that is out of range.
size_t index_of(const std::string& key) { return static_cast<size_t>(parse_int(key).value_or(-1)); }

// Returns whether the request has the section. An explicit null counts only if the section's fallback is
// null.
bool is_present(const Json& request, const Section& section) {
  const Json* value = &request;
  for (const auto& key : split(section.path, '.')) {
    if (value->is_array())
      value = value->get_array().if_contains(index_of(key));
    else
      value = value->is_object() ? find_field(value->get_object(), key) : nullptr;
    if (!value) return false;
  }
  return !value->is_null() || section.fallback.is_null();
}

// Returns the object that holds the last of `keys`, or null if a section on the path is absent.
JsonObject* parent_of(Json& spec, const std::vector<std::string>& keys) {
  Json* value = &spec;
  for (size_t i = 0; value && i + 1 < keys.size(); ++i)
    value = value->is_array() ? value->get_array().if_contains(index_of(keys[i]))
                              : value->get_object().if_contains(keys[i]);
  return value ? value->if_object() : nullptr;
}

// Adds the missing sections that the client sent or that `defaults` requests, and removes the other ones if
// they equal their fallback. A section that differs from its fallback always stays, so that a client can send
// the response back.
void keep_sent(Json& spec, const std::vector<Section>& sections, const std::set<std::string>& sent,
               Defaults defaults) {
  for (const Section& section : sections) {
    const std::vector<std::string> keys = split(section.path, '.');
    JsonObject* parent = parent_of(spec, keys);
    if (!parent) continue;
    const Json* value = parent->if_contains(keys.back());
    const bool is_included =
        sent.contains(section.path) || (defaults == Defaults::kInsert && section.in_defaults);
    if (is_included && !value)
      (*parent)[keys.back()] = section.fallback;
    else if (!is_included && value && *value == section.fallback)
      parent->stable_erase(keys.back());
  }
}

// Fills in the defaults that ?insertDefaults shows, including the stop grace period of 10 seconds.
void insert_defaults(ServiceSpec& spec) {
  auto& grace_period = spec.task.container.stop_grace_period;
  if (!grace_period) grace_period = 10'000'000'000;
  if (is_job(spec.mode)) return;  // the API would reject the spec if a client sent it back
  for (auto* config : {&spec.update, &spec.rollback}) {
    if (!*config) config->emplace();
    if ((*config)->monitor == 0) (*config)->monitor = UpdateConfig{}.monitor;
  }
}

}  // namespace

// Returns the optional sections that are present in a request body. `spec` is the parsed request.
static std::vector<std::string> sections_in(const Json& request, const ServiceSpec& spec) {
  std::vector<std::string> sent;
  for (const Section& section : sections_of(spec))
    if (is_present(request, section)) sent.push_back(section.path);
  return sent;
}

Json spec_view(ServiceSpec spec, Defaults defaults) {
  if (defaults == Defaults::kInsert) insert_defaults(spec);
  const auto sent = std::exchange(spec.sent_sections, std::nullopt);
  // The daemon derives these fields, so they are not part of the API's spec.
  spec.task.placement.image_platforms.clear();
  spec.task.devices = {};  // Clients see them as labels.
  spec.task.joins_http_network = spec.task.has_read_api = false;
  spec.task.confinement = {};
  Json out = to_json(spec);
  JsonObject& object = out.get_object();
  // A spec that release 0.5.0 or earlier stored has no such list, and is shown in full.
  if (sent) keep_sent(out, sections_of(spec), {sent->begin(), sent->end()}, defaults);
  object["TaskTemplate"].at("ContainerSpec").get_object().emplace("Isolation", "default");
  // Docker omits a Monitor of zero.
  for (const char* name : {"UpdateConfig", "RollbackConfig"}) {
    Json* config = object.if_contains(name);
    const Json* monitor = config ? config->get_object().if_contains("Monitor") : nullptr;
    if (monitor && *monitor == 0) config->get_object().stable_erase("Monitor");
  }
  return out;
}

Json task_spec_view(const TaskSpec& task, const Service* service) {
  ServiceSpec spec;
  spec.task = task;
  spec.task.runtime.clear();
  if (service) spec.sent_sections = service->spec.sent_sections;
  return spec_view(std::move(spec), Defaults::kOmit).at("TaskTemplate");
}

static bool has_field(const Json& object, std::string_view name) {
  const Json* value = find_field(object.get_object(), name);
  return value && !value->is_null();
}

Result<ServiceSpec> parse_service_spec(const control::Context& context, const Json& request) {
  TRY(auto spec, from_json<ServiceSpec>(request));
  const Json* mode = request.is_object() ? find_field(request.get_object(), "Mode") : nullptr;
  if (mode && mode->is_object() && has_field(*mode, "Replicated") && has_field(*mode, "Global"))
    return fail(Code::kInvalid, "must specify only one service mode");
  // Only the daemon sets these.
  spec.task.placement.image_platforms.clear();
  spec.task.confinement = {};
  control::normalize_service_spec(context, spec);
  spec.sent_sections = sections_in(request, spec);
  return spec;
}

}  // namespace panal
