#include "swarm/control/secret_versions.h"

#include <algorithm>

#include "base/text.h"
#include "store/references.h"
#include "swarm/control/context.h"
#include "swarm/control/lookup.h"
#include "swarm/orchestrator/spec_change.h"

namespace panal {

static constexpr int64_t kMaxVersions = 100;

Result<std::optional<uint64_t>> parse_version_limit(const Labels& labels) {
  const auto label = labels.find(kVersionsLabel);
  if (label == labels.end()) return std::nullopt;
  const auto n = parse_int(trim(label->second));
  if (!n || *n < 1 || *n > kMaxVersions)
    return control::invalid_argument("invalid label " + std::string(kVersionsLabel) + "=" + label->second +
                                     ": the number of previous versions to keep must be from 1 to " +
                                     std::to_string(kMaxVersions));
  return static_cast<uint64_t>(*n);
}

// Returns the previous versions of `name`, by version number. Each is a separate object with a name such as
// NAME.v1, and its label distinguishes it from an unrelated object of that name.
static std::map<int64_t, const SecretObject*> earlier_versions(const Store& store, Kind kind,
                                                               const std::string& name) {
  std::map<int64_t, const SecretObject*> out;
  const std::string prefix = name + ".v";
  for (const auto& [id, object] : control::secret_table(store, kind)) {
    const auto version_of = object.labels.find(kVersionOfLabel);
    if (version_of == object.labels.end() || version_of->second != name || !object.name.starts_with(prefix))
      continue;
    if (const auto number = parse_int(object.name.substr(prefix.size()))) out[*number] = &object;
  }
  return out;
}

const SecretObject* previous_version(const Store& store, Kind kind, const SecretObject& current) {
  const auto versions = earlier_versions(store, kind, current.name);
  return versions.empty() ? nullptr : versions.rbegin()->second;
}

static std::vector<NamedReference>& references(ServiceSpec& spec, Kind kind) {
  return kind == Kind::kSecret ? spec.task.container.secrets : spec.task.container.configs;
}

// Points the references to `name` at the new object `id`, and returns true if any has changed. `version_ids`
// has the IDs of the object's versions so far. A reference to a specific version, by a name such as NAME.v1,
// keeps that version.
static bool retarget_references(ServiceSpec& spec, Kind kind, const std::set<std::string>& version_ids,
                                const std::string& name, const std::string& id) {
  bool changed = false;
  for (auto& reference : references(spec, kind)) {
    if (reference.name != name || !version_ids.contains(reference.id) || reference.id == id) continue;
    reference.id = id;
    changed = true;
  }
  return changed;
}

static bool is_used(const Store& store, Kind kind, const std::string& id) {
  const Index& users =
      kind == Kind::kSecret ? store.indexes.services_by_secret : store.indexes.services_by_config;
  return !users(id).empty() || is_needed_for_rollback(store, id);
}

// Starts a rolling update to `spec`, but keeps the rollback target of an update in progress. One deployment
// may change several secrets of a service, each in its own request. A rollback must return to the spec that
// ran before the first of them.
static void roll_out_version(Service& service, ServiceSpec spec, WallTime time) {
  const Service before = service;
  change_spec(service, std::move(spec), SpecChange::kUpdate, time);
  if (is_run_withheld(before)) return withhold_run(service);
  if (!before.update || before.update->state != UpdateState::kUpdating || !before.previous) return;
  service.previous = before.previous;
  service.previous_auth = before.previous_auth;
}

// Returns the first unused name "NAME.vN" with N from `number` on. An ordinary object may have the name of a
// version.
static std::string free_version_name(const Store& store, Kind kind, const std::string& name, int64_t number) {
  const Index& named = kind == Kind::kSecret ? store.indexes.secrets_by_name : store.indexes.configs_by_name;
  while (!named(name + ".v" + std::to_string(number)).empty()) ++number;
  return name + ".v" + std::to_string(number);
}

Result<Command> change_content(const Store& store, Kind kind, const SecretObject& current, SecretObject next,
                               Entropy& entropy, WallTime time) {
  TRY(const auto limit, parse_version_limit(next.labels));
  if (!limit)
    return control::invalid_argument(
        "only updates to Labels are allowed; to update the "
        "content, add the label " +
        std::string(kVersionsLabel) + "=5, which keeps 5 previous versions");
  Command command;
  command.time = time;
  next.meta = Meta{.id = entropy.swarm_id()};
  auto earlier = earlier_versions(store, kind, current.name);
  std::set<std::string> version_ids = {current.meta.id};
  for (const auto& [number, object] : earlier) version_ids.insert(object->meta.id);

  // The current object keeps its ID and becomes the newest previous version.
  SecretObject before = current;
  before.name =
      free_version_name(store, kind, current.name, earlier.empty() ? 1 : earlier.rbegin()->first + 1);
  before.labels[kVersionOfLabel] = current.name;
  command.put(kind, std::move(before), current.meta.version);
  for (const auto& [id, service] : store.services) {
    Service s = service;
    ServiceSpec spec = s.spec;
    if (!retarget_references(spec, kind, version_ids, current.name, next.meta.id)) continue;
    if (is_job(spec.mode))
      s.spec = std::move(spec);  // takes effect in its next run
    else
      roll_out_version(s, std::move(spec), time);
    command.put(Kind::kService, std::move(s), service.meta.version);
  }
  // Make room for the version that was just renamed. A version that is still in use stays beyond the limit.
  while (earlier.size() >= *limit) {
    const std::string& id = earlier.begin()->second->meta.id;
    if (!is_used(store, kind, id)) command.remove(kind, id);
    earlier.erase(earlier.begin());
  }
  // No base version is given, because the name becomes free only with this command.
  command.put(kind, std::move(next));
  return command;
}

Command restore_version(const Store& store, Kind kind, const NamedReference& reference,
                        const std::string& stack) {
  const auto earlier = earlier_versions(store, kind, reference.name);
  const auto wanted = std::ranges::find_if(
      earlier, [&reference](const auto& entry) { return entry.second->meta.id == reference.id; });
  const auto current = control::find_secret(store, kind, reference.name);
  if (wanted == earlier.end() || !current || (*current)->name != reference.name ||
      stack_of((*current)->labels) != stack)
    return {};

  SecretObject replaced = **current, restored = *wanted->second;
  replaced.name = free_version_name(store, kind, reference.name, earlier.rbegin()->first + 1);
  replaced.labels[kVersionOfLabel] = reference.name;
  restored.name = reference.name;
  restored.labels = (*current)->labels;
  Command command;
  command.put(kind, std::move(replaced), (*current)->meta.version);
  // No base version is given, because the name becomes free only with this command.
  command.put(kind, std::move(restored));
  return command;
}

// Adds a change that turns a previous version into an ordinary object.
static void detach(Kind kind, SecretObject version, Command& command) {
  version.labels.erase(kVersionOfLabel);
  const uint64_t base = version.meta.version;
  command.put(kind, std::move(version), base);
}

std::vector<SecretObject> remove_versions(const Store& store, Kind kind, const std::string& name,
                                          Command& command) {
  const Index& users =
      kind == Kind::kSecret ? store.indexes.services_by_secret : store.indexes.services_by_config;
  std::vector<SecretObject> removed;
  for (const auto& [number, version] : earlier_versions(store, kind, name)) {
    if (users(version->meta.id).empty()) {
      command.remove(kind, version->meta.id);
      removed.push_back(*version);
    } else {
      detach(kind, *version, command);
    }
  }
  return removed;
}

void detach_versions(const Store& store, Kind kind, const std::string& name, Command& command) {
  for (const auto& [number, version] : earlier_versions(store, kind, name)) detach(kind, *version, command);
}

void RemovedVersions::drop_expired(MonoTime now) {
  std::erase_if(entries_, [now](const Entry& entry) { return entry.expires <= now; });
}

void RemovedVersions::add(const std::vector<SecretObject>& versions, MonoTime now) {
  drop_expired(now);
  for (const auto& version : versions) entries_.push_back({version.meta.id, version.name, now + 5min});
}

bool RemovedVersions::take(const std::string& name, MonoTime now) {
  drop_expired(now);
  const auto matches = [&](const Entry& entry) { return entry.name == name || entry.id.starts_with(name); };
  const auto found = std::ranges::find_if(entries_, matches);
  if (name.empty() || found == entries_.end()) return false;
  entries_.erase(found);
  return true;
}

}  // namespace panal
