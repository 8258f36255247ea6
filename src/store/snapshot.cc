#include "store/snapshot.h"

#include "base/check.h"
#include "model/certificates_json.h"
#include "model/cluster_json.h"
#include "model/cluster_volume_json.h"
#include "model/stack_json.h"
#include "store/document_form.h"

namespace panal {

// ---- Encoding

struct StoreFields {
  Store& s;
};
template <class A>
void fields(A& a, StoreFields& t) {
  a("index", t.s.index);
  a("nodes", t.s.nodes);
  a("services", t.s.services);
  a("tasks", t.s.tasks);
  a("networks", t.s.networks);
  a("secrets", t.s.secrets);
  a("configs", t.s.configs);
  a.opt("certificates", t.s.certificates);
  a.opt("issuers", t.s.issuers);
  a.opt("volumes", t.s.volumes);
  a.opt("stacks", t.s.stacks);
  a.opt("objects", t.s.objects);
  a("cluster", t.s.cluster);
}

std::string Store::snapshot() const { return encode_json(StoreFields{const_cast<Store&>(*this)}); }

static void index_all(Store& s) {
  const auto index_table = [&s](Kind kind, const auto& table) {
    for (const auto& [id, object] : table) s.indexes.add(kind, id, object);
  };
  index_table(Kind::kNode, s.nodes);
  index_table(Kind::kService, s.services);
  index_table(Kind::kTask, s.tasks);
  index_table(Kind::kNetwork, s.networks);
  index_table(Kind::kSecret, s.secrets);
  index_table(Kind::kConfig, s.configs);
  index_table(Kind::kVolume, s.volumes);
  index_table(Kind::kStack, s.stacks);
}

Store Store::copy_without_tasks() const {
  Store copy;
  copy.nodes = nodes;
  copy.services = services;
  copy.networks = networks;
  copy.secrets = secrets;
  copy.configs = configs;
  copy.volumes = volumes;
  copy.stacks = stacks;
  copy.cluster = cluster;
  copy.index = index;
  index_all(copy);
  return copy;
}

Result<> Store::restore(const std::string& data) {
  TRY(const Json json, parse_json(data));
  if (!json.is_object()) return fail(Code::kInternal, "the Raft snapshot is damaged");
  Store restored;
  std::optional<Error> error;
  JsonReader target(json.get_object(), {}, error);
  StoreFields tables{restored};
  fields(target, tables);
  if (error) return fail(wrap("snapshot", *error));
  index_all(restored);
  restored.objects_in_documents = documents_to_objects(restored.cluster.documents);
  // Loading the first state reports no changes.
  if (index != 0) restored.replaced = differences(*this, restored);
  *this = std::move(restored);
  touch_all();
  return {};
}

// ---- Chunks

// Copying one chunk takes about a millisecond.
static constexpr size_t kChunkBytes = 1 << 20;

// Returns a rough size in bytes, which only decides where a chunk ends.
template <class T>
static size_t estimate_size(const T& object) {
  if constexpr (std::is_same_v<T, SecretObject>)
    return 500 + object.data.size();
  else if constexpr (std::is_same_v<T, StoredObject>)
    return 500 + object.text.size();
  else if constexpr (std::is_same_v<T, StackHistory>)
    return 2000 * (1 + object.specs.size());
  else
    return 2000;
}

StoreSnapshotSource::StoreSnapshotSource(Store& store) : store_(store), index_(store.index) {
  CHECK(!store.snapshot_source.target);
  store.snapshot_source.target = this;
}
StoreSnapshotSource::~StoreSnapshotSource() { store_.snapshot_source.target = nullptr; }

std::optional<Object> StoreSnapshotSource::find_object(Kind kind, const std::string& id) const {
  const auto find_in = [&](const auto& table) -> std::optional<Object> {
    const auto it = table.find(id);
    return it == table.end() ? std::nullopt : std::optional<Object>(it->second);
  };
  switch (kind) {
    case Kind::kNode:
      return find_in(store_.nodes);
    case Kind::kService:
      return find_in(store_.services);
    case Kind::kTask:
      return find_in(store_.tasks);
    case Kind::kNetwork:
      return find_in(store_.networks);
    case Kind::kSecret:
      return find_in(store_.secrets);
    case Kind::kConfig:
      return find_in(store_.configs);
    case Kind::kCertificate:
      return find_in(store_.certificates);
    case Kind::kIssuer:
      return find_in(store_.issuers);
    case Kind::kVolume:
      return find_in(store_.volumes);
    case Kind::kStack:
      return find_in(store_.stacks);
    case Kind::kObject:
      return find_in(store_.objects);
    case Kind::kCluster:
      return store_.cluster;
  }
  return std::nullopt;
}

void StoreSnapshotSource::before_write(Kind kind, const std::string& object_id) {
  const std::string id = kind == Kind::kCluster ? "" : object_id;  // The settings are a singleton.
  // Tables are read in the order of Kind, and objects in the order of their IDs. An object that has not been
  // read yet is preserved once; nullopt records that it did not exist.
  const bool is_copied =
      done_ || kind < current_kind_ || (kind == current_kind_ && last_id_ && id <= *last_id_);
  if (is_copied || preserved_[kind].contains(id)) return;
  preserved_[kind][id] = find_object(kind, id);
}

// Continues to copy one table. Returns false at the end of the table, and true when the chunk is full.
template <class T>
bool StoreSnapshotSource::copy_table(const std::map<std::string, T>& current, std::map<std::string, T>& out) {
  const auto& preserved = preserved_[current_kind_];
  auto live = last_id_ ? current.upper_bound(*last_id_) : current.begin();
  auto saved = last_id_ ? preserved.upper_bound(*last_id_) : preserved.begin();
  while (bytes_ < kChunkBytes) {
    if (live == current.end() && saved == preserved.end()) return false;
    // Merge both maps in ID order. A preserved value wins, and an empty one hides an object that was created
    // after the snapshot began.
    const bool use_saved = saved != preserved.end() && (live == current.end() || saved->first <= live->first);
    last_id_ = use_saved ? saved->first : live->first;
    const T* snapshot_value =
        use_saved ? (saved->second ? &std::get<T>(*saved->second) : nullptr) : &live->second;
    if (snapshot_value) {
      out.emplace_hint(out.end(), *last_id_, *snapshot_value);
      bytes_ += estimate_size(*snapshot_value);
    }
    if (live != current.end() && live->first == *last_id_) ++live;
    if (use_saved) ++saved;
  }
  return true;
}

// Continues to copy the table of `current_kind_` into the chunk `out`. Returns true when the chunk is
// complete: it is full, or it has the cluster settings, which come last.
bool StoreSnapshotSource::copy_current_table(Store& out) {
  switch (current_kind_) {
    case Kind::kNode:
      return copy_table(store_.nodes, out.nodes);
    case Kind::kService:
      return copy_table(store_.services, out.services);
    case Kind::kTask:
      return copy_table(store_.tasks, out.tasks);
    case Kind::kNetwork:
      return copy_table(store_.networks, out.networks);
    case Kind::kSecret:
      return copy_table(store_.secrets, out.secrets);
    case Kind::kConfig:
      return copy_table(store_.configs, out.configs);
    case Kind::kCertificate:
      return copy_table(store_.certificates, out.certificates);
    case Kind::kIssuer:
      return copy_table(store_.issuers, out.issuers);
    case Kind::kVolume:
      return copy_table(store_.volumes, out.volumes);
    case Kind::kStack:
      return copy_table(store_.stacks, out.stacks);
    case Kind::kObject:
      return copy_table(store_.objects, out.objects);
    case Kind::kCluster: {
      const auto& preserved = preserved_[current_kind_];
      out.cluster =
          preserved.empty() ? store_.cluster : std::get<ClusterSettings>(*preserved.begin()->second);
      done_ = true;
      return true;
    }
  }
  return true;
}

std::function<std::string()> StoreSnapshotSource::next_chunk() {
  if (done_) return nullptr;
  const auto chunk = std::make_shared<Store>();
  chunk->index = index_;
  bytes_ = 0;
  // A table that ends before the chunk is full is followed by the next one in the order of Kind.
  while (!copy_current_table(*chunk)) {
    preserved_.erase(current_kind_);
    current_kind_ = static_cast<Kind>(static_cast<int>(current_kind_) + 1);
    last_id_.reset();
  }
  return [chunk] { return chunk->snapshot(); };
}

Result<> StoreSnapshotBuilder::add_chunk(const std::string& chunk) {
  Store decoded;
  TRYV(decoded.restore(chunk));
  store_.index = decoded.index;
  store_.indexes.merge(decoded.indexes);
  store_.nodes.merge(decoded.nodes);
  store_.services.merge(decoded.services);
  store_.tasks.merge(decoded.tasks);
  store_.networks.merge(decoded.networks);
  store_.secrets.merge(decoded.secrets);
  store_.configs.merge(decoded.configs);
  store_.certificates.merge(decoded.certificates);
  store_.issuers.merge(decoded.issuers);
  store_.volumes.merge(decoded.volumes);
  store_.stacks.merge(decoded.stacks);
  store_.objects.merge(decoded.objects);
  store_.objects_in_documents.merge(decoded.objects_in_documents);
  // Only the last chunk has the cluster settings.
  if (!decoded.cluster.meta.id.empty()) store_.cluster = std::move(decoded.cluster);
  return {};
}

void StoreSnapshotBuilder::swap_into(Store& store) {
  std::swap(store, store_);
  // After the swap, `store_` is the old state. Loading the first state reports no changes.
  if (store_.index != 0) store.replaced = differences(store_, store);
  store.touch_all();
}

}  // namespace panal
