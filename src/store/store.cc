#include "store/store.h"

#include <algorithm>
#include <array>

#include "model/certificates_json.h"
#include "model/cluster_json.h"
#include "model/cluster_volume_json.h"
#include "model/stack_json.h"
#include "store/document_form.h"
#include "store/rules.h"
#include "store/snapshot.h"
#include "store/stack_recorder.h"

namespace panal {

static constexpr auto kKinds =
    std::to_array<std::string_view>({"node", "service", "task", "network", "secret", "config", "certificate",
                                     "issuer", "volume", "stack", "object", "cluster"});
std::string_view name_of(Kind kind) { return kKinds[static_cast<size_t>(kind)]; }
bool from_name(std::string_view name, Kind& out) {
  for (size_t i = 0; i < kKinds.size(); ++i)
    if (kKinds[i] == name) {
      out = static_cast<Kind>(i);
      return true;
    }
  return false;
}

PANAL_RECORD_MEMBERS(Command);
PANAL_RECORD_MEMBERS(Store);

static Meta& meta(Object& object) {
  return std::visit([](auto& o) -> Meta& { return o.meta; }, object);
}

void Command::put(Kind kind, Object object, std::optional<uint64_t> base_version) {
  std::string id = meta(object).id;
  changes.push_back({kind, std::move(id), std::move(object), base_version});
}

void Command::remove(Kind kind, std::string id) {
  changes.push_back({kind, std::move(id), std::nullopt, std::nullopt});
}

template <class T>
static void read_object(JsonReader& reader, Change& change) {
  std::optional<T> object;
  reader("object", object);
  if (object) change.object = std::move(*object);
}

// Decodes the object of a change. The change's kind determines its type.
static void object_field(JsonReader& reader, Change& change) {
  switch (change.kind) {
    case Kind::kNode:
      return read_object<Node>(reader, change);
    case Kind::kService:
      return read_object<Service>(reader, change);
    case Kind::kTask:
      return read_object<ClusterTask>(reader, change);
    case Kind::kNetwork:
      return read_object<ClusterNetwork>(reader, change);
    case Kind::kSecret:
    case Kind::kConfig:
      return read_object<SecretObject>(reader, change);
    case Kind::kCertificate:
      return read_object<HostCertificate>(reader, change);
    case Kind::kIssuer:
      return read_object<CertificateIssuer>(reader, change);
    case Kind::kVolume:
      return read_object<ClusterVolume>(reader, change);
    case Kind::kStack:
      return read_object<StackHistory>(reader, change);
    case Kind::kObject:
      return read_object<StoredObject>(reader, change);
    case Kind::kCluster:
      return read_object<ClusterSettings>(reader, change);
  }
}

static void object_field(JsonWriter& writer, Change& change) {
  if (change.object) std::visit([&](auto& object) { writer("object", object); }, *change.object);
}

template <class A>
void fields(A& a, Change& c) {
  a("kind", c.kind);
  a("id", c.id);
  object_field(a, c);
  a.opt("base", c.base_version);
}

// The changes of stored objects have a member of their own, which a manager before 0.13.0 ignores. Such a
// manager can join once all objects are removed, and must then be able to decode the whole log.
static void changes_field(JsonReader& reader, std::vector<Change>& changes) {
  std::vector<Change> objects;
  reader("changes", changes);
  reader("objects", objects);
  for (Change& change : objects) changes.push_back(std::move(change));
}

static void changes_field(JsonWriter& writer, std::vector<Change>& changes) {
  if (std::ranges::count(changes, Kind::kObject, &Change::kind) == 0) return writer("changes", changes);
  std::vector<Change> objects, others;
  for (const Change& change : changes) (change.kind == Kind::kObject ? objects : others).push_back(change);
  writer("changes", others);
  writer("objects", objects);
}

template <class A>
void fields(A& a, Command& c) {
  time_field(a, "time", c.time);
  changes_field(a, c.changes);
  a.opt("base", c.base_index);
  a.opt("user", c.author.user);
  a.opt("deployment", c.author.deployment);
  if (A::kReading || c.author.restored_revision) a("restored", c.author.restored_revision);
  // A manager before 0.14.0 reads only the first member.
  const bool has_plan = c.transition && c.transition->mode != DeploymentMode::kClientWrites;
  if (!has_plan) a.opt("atomic", c.transition);
  if (has_plan || !c.transition) a.opt("transition", c.transition);
  a.opt("observed", c.stack_observations);
  a.opt("queue", c.queue_change);
  a.opt("homes", c.home_changes);
}

std::string encode(const Command& command) { return encode_json(command); }

Result<Command> decode_command(const std::string& bytes) { return decode_json<Command>(bytes); }

// Calls `visit` with the table of that kind. The cluster settings are in no table.
template <class Visit>
static void visit_table(Store& store, Kind kind, const Visit& visit) {
  switch (kind) {
    case Kind::kNode:
      return visit(store.nodes);
    case Kind::kService:
      return visit(store.services);
    case Kind::kTask:
      return visit(store.tasks);
    case Kind::kNetwork:
      return visit(store.networks);
    case Kind::kSecret:
      return visit(store.secrets);
    case Kind::kConfig:
      return visit(store.configs);
    case Kind::kCertificate:
      return visit(store.certificates);
    case Kind::kIssuer:
      return visit(store.issuers);
    case Kind::kVolume:
      return visit(store.volumes);
    case Kind::kStack:
      return visit(store.stacks);
    case Kind::kObject:
      return visit(store.objects);
    case Kind::kCluster:
      return;
  }
}

Meta* Store::find_meta(Kind kind, const std::string& id) {
  Meta* found = kind == Kind::kCluster && cluster.meta.id == id ? &cluster.meta : nullptr;
  visit_table(*this, kind, [&](auto& table) {
    if (const auto it = table.find(id); it != table.end()) found = &it->second.meta;
  });
  return found;
}

// Appends the object's current value to `replaced`. Removing an object that does not exist records nothing.
template <class T>
void Store::record_replaced(const std::map<std::string, T>& table, const Change& c, WallTime time) {
  const auto it = table.find(c.id);
  if (it != table.end())
    replaced.push_back({c.kind, c.id, it->second, time});
  else if (c.object)
    replaced.push_back({c.kind, c.id, std::nullopt, time});
}

Result<> Store::apply(uint64_t new_index, const Command& command) {
  const uint64_t before = std::exchange(index, new_index);
  replaced.clear();
  if (command.base_index && *command.base_index != before)
    return fail(Code::kConflict, "the change conflicts with a concurrent update");
  // All checks come before the first write, so a command that fails changes nothing. A change without a base
  // version is not checked. The base version 0 requires that the object does not exist yet.
  for (const auto& c : command.changes) {
    if (!c.base_version) continue;
    const Meta* current = find_meta(c.kind, c.id);
    const uint64_t version = current ? current->version : 0;
    if (version != *c.base_version) return out_of_sequence();
    TRYV(check_change(*this, c));
  }
  TRYV(check_stored_form(*this, command));
  replaced_by = command.author.user;
  record_stack_changes(*this, command);
  for (const auto& c : command.changes) {
    touched[c.kind].insert(c.id);
    // Both are notified first, so that they can still read the old value.
    if (snapshot_source.target) snapshot_source.target->before_write(c.kind, c.id);
    if (observer.target) observer.target->before_write(c.kind, c.id);
    const auto write = [&](auto& table) {
      using T = std::remove_reference_t<decltype(table)>::mapped_type;
      if (c.kind != Kind::kTask) record_replaced(table, c, command.time);
      const auto stored = table.find(c.id);
      if (stored != table.end()) indexes.remove(c.kind, c.id, stored->second);
      if (!c.object) {
        table.erase(c.id);
        return;
      }
      T object = std::get<T>(*c.object);
      const Meta* old = find_meta(c.kind, c.id);
      object.meta.created = old ? old->created : command.time;
      object.meta.create_index = old ? old->create_index : new_index;
      object.meta.updated = command.time;
      object.meta.version = new_index;
      // The user version is the index of the last write by a user, and decides whether a client's update is
      // out of sequence. Only a change with a base version counts as a user's.
      object.meta.user_version = c.base_version ? new_index : old ? old->user_version : 0;
      indexes.add(c.kind, c.id, object);
      table[c.id] = std::move(object);
    };
    visit_table(*this, c.kind, write);
    // The cluster settings are in no table, so visit_table() has not written them.
    if (c.kind == Kind::kCluster && c.object) {
      const WallTime created = cluster.meta.id.empty() ? command.time : cluster.meta.created;
      const auto& settings = std::get<ClusterSettings>(*c.object);
      if (settings.documents != cluster.documents)
        objects_in_documents = documents_to_objects(settings.documents);
      cluster = settings;
      cluster.meta.created = created;
      cluster.meta.updated = command.time;
      // Unlike for other objects, every write of the settings counts as a user's, even without a base
      // version.
      cluster.meta.version = cluster.meta.user_version = new_index;
    }
  }
  return {};
}

// Appends an entry to `out` for each object of one table that was removed, created or written in between. The
// time of a removal is unknown.
template <class T>
static void compare(Kind kind, const std::map<std::string, T>& before, const std::map<std::string, T>& after,
                    std::vector<Replaced>& out) {
  for (const auto& [id, object] : before)
    if (!after.contains(id)) out.push_back({kind, id, object, WallTime{}});
  for (const auto& [id, object] : after) {
    const auto it = before.find(id);
    if (it == before.end())
      out.push_back({kind, id, std::nullopt, object.meta.created});
    else if (it->second.meta.version != object.meta.version)
      out.push_back({kind, id, it->second, object.meta.updated});
  }
}

std::vector<Replaced> differences(const Store& before, const Store& after) {
  std::vector<Replaced> out;
  compare(Kind::kNode, before.nodes, after.nodes, out);
  compare(Kind::kNetwork, before.networks, after.networks, out);
  compare(Kind::kSecret, before.secrets, after.secrets, out);
  compare(Kind::kConfig, before.configs, after.configs, out);
  compare(Kind::kVolume, before.volumes, after.volumes, out);
  compare(Kind::kService, before.services, after.services, out);
  compare(Kind::kObject, before.objects, after.objects, out);
  return out;
}

void Store::touch_all() {
  for (const Kind kind :
       {Kind::kNode, Kind::kService, Kind::kTask, Kind::kNetwork, Kind::kSecret, Kind::kConfig,
        Kind::kCertificate, Kind::kIssuer, Kind::kVolume, Kind::kStack, Kind::kObject, Kind::kCluster})
    touched[kind].insert("*");
  if (observer.target) observer.target->on_replaced();
}

uint64_t Store::hash() const {
  uint64_t h = 1469598103934665603ull;  // A variant of FNV-1a. The snapshot's order is deterministic.
  for (const char c : snapshot()) h = (h ^ static_cast<uint8_t>(c)) * 1099511628211ull;
  return h;
}

}  // namespace panal
