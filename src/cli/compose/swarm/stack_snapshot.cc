#include "cli/compose/swarm/stack_snapshot.h"

#include <algorithm>

#include "cli/compose/operations/containers.h"
#include "cli/compose/swarm/removal.h"
#include "cli/compose/swarm/service_images.h"
#include "client/networks.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/stack/devices.h"

namespace panal::compose {

static StackObjects to_stack_objects(const auto& listed) {
  StackObjects objects;
  for (const client::SwarmObject& object : listed)
    objects[object.name] = {object.id, object.version, object.labels, object.spec};
  return objects;
}

static Result<> read_stack_networks(const client::Client& client, const Project& project,
                                    StackSnapshot& snapshot) {
  for (const YamlEntry& network : project.section("networks").entries) {
    const std::string name = network.value.text_of("name");
    if (is_predefined_network(name)) continue;
    const auto existing = client.networks().inspect_raw(name, {.swarm_scope_only = true});
    if (existing) {
      snapshot.networks[name] = *existing;
    } else if (existing.error().code != Code::kNotFound) {
      return fail(existing.error());
    } else if (is_enabled(network.value, "external")) {
      const Json user = client.get("/panal/whoami").value_or(nullptr);  // Docker has no users.
      if (string_at(user, {"Role"}) == "deploy") snapshot.deploy_user = string_at(user, {"Name"});
    } else if (const auto local = client.networks().inspect(name);
               local && label_value(local->labels, label::kProject) == project.name) {
      snapshot.compose_networks.insert(name);
    }
  }
  return {};
}

// Reads the files of a section into the snapshot, and returns the swarm's objects of that kind.
static Result<StackObjects> read_stack_files(const client::SecretApi& api, const YamlNode& section,
                                             const ReadFile& read, StackSnapshot& snapshot) {
  if (section.entries.empty()) return StackObjects();
  for (const YamlEntry& entry : section.entries)
    if (const YamlNode* file = entry.value.find("file"); file && !is_enabled(entry.value, "external"))
      snapshot.files.emplace(file->text, read(file->text));
  TRY(const std::vector<client::SecretInfo> listed, api.list());
  return to_stack_objects(listed);
}

static Result<StackSnapshot> read_stack_snapshot(const Context& ctx, const Project& project,
                                                 const DeployOptions& options) {
  const client::Client& client = ctx.client;
  TRY(const auto services, client.services().list(stack_filter(project.name)));
  StackSnapshot snapshot{.services = to_stack_objects(services)};
  if (std::ranges::any_of(project.section("services").entries, has_device_fields, &YamlEntry::value)) {
    TRY(snapshot.device_offers, client::list_device_offers(client));
  }
  TRYV(read_stack_networks(client, project, snapshot));
  TRY(snapshot.secrets,
      read_stack_files(client.secrets(), project.section("secrets"), options.read, snapshot));
  TRY(snapshot.configs,
      read_stack_files(client.configs(), project.section("configs"), options.read, snapshot));
  ServiceImages images(ctx, project, options);
  TRY(snapshot.images, images.pin(services));
  return snapshot;
}

Result<ProjectSteps> read_stack_steps(const Context& ctx, const Project& project,
                                      const DeployOptions& options) {
  TRY(const StackSnapshot snapshot, read_stack_snapshot(ctx, project, options));
  TRY(ProjectSteps made, make_stack_steps(project, options.steps, snapshot));
  for (const std::string& warning : made.warnings) options.warn(warning);
  if (made.uses_devices) TRYV(client::check_service_devices_supported(ctx.client));
  for (const Error& hidden : made.hidden_networks) {
    if (!ctx.dry_run) return fail(hidden);
    options.warn(hidden.message);
  }
  // mark_displaced_services() makes the exceptions.
  if (options.atomic != Atomic::kNo)
    for (StackStep& step : made.steps) step.goes_first = false;
  return made;
}

}  // namespace panal::compose
