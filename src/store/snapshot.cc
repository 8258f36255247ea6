#include "store/snapshot.h"

#include "base/check.h"

namespace panal {

// Copying so much takes about a millisecond.
static constexpr size_t kPieceBytes = 1 << 20;

template <class T>
static size_t size_of(const T& object) {
  if constexpr (std::is_same_v<T, SecretObject>)
    return 500 + object.data.size();
  else
    return 2000;
}

FrozenTables::FrozenTables(Store& store) : store_(store), index_(store.index) {
  CHECK(!store.frozen.reader);
  store.frozen.reader = this;
}
FrozenTables::~FrozenTables() { store_.frozen.reader = nullptr; }

std::optional<Object> FrozenTables::object(Kind kind, const std::string& id) const {
  const auto in = [&](const auto& table) -> std::optional<Object> {
    const auto it = table.find(id);
    return it == table.end() ? std::nullopt : std::optional<Object>(it->second);
  };
  switch (kind) {
    case Kind::kNode:
      return in(store_.nodes);
    case Kind::kService:
      return in(store_.services);
    case Kind::kTask:
      return in(store_.tasks);
    case Kind::kNetwork:
      return in(store_.networks);
    case Kind::kSecret:
      return in(store_.secrets);
    case Kind::kConfig:
      return in(store_.configs);
    case Kind::kCluster:
      return store_.cluster;
  }
  return std::nullopt;
}

void FrozenTables::before(Kind kind, const std::string& object_id) {
  const std::string id = kind == Kind::kCluster ? "" : object_id;  // there is one
  const bool read = done_ || kind < at_ || (kind == at_ && last_ && id <= *last_);
  if (read || kept_[kind].contains(id)) return;
  kept_[kind][id] = object(kind, id);
}

// Goes on in one table; false at its end.
template <class T>
bool FrozenTables::take(const std::map<std::string, T>& now, std::map<std::string, T>& out) {
  const auto& kept = kept_[at_];
  auto a = last_ ? now.upper_bound(*last_) : now.begin();
  auto b = last_ ? kept.upper_bound(*last_) : kept.begin();
  while (bytes_ < kPieceBytes) {
    if (a == now.end() && b == kept.end()) return false;
    const bool as_kept = b != kept.end() && (a == now.end() || b->first <= a->first);
    last_ = as_kept ? b->first : a->first;
    const T* object = as_kept ? (b->second ? &std::get<T>(*b->second) : nullptr) : &a->second;
    if (object) {
      out.emplace_hint(out.end(), *last_, *object);
      bytes_ += size_of(*object);
    }
    if (a != now.end() && a->first == *last_) ++a;
    if (as_kept) ++b;
  }
  return true;
}

bool FrozenTables::take_some(Store& out) {
  switch (at_) {
    case Kind::kNode:
      return take(store_.nodes, out.nodes);
    case Kind::kService:
      return take(store_.services, out.services);
    case Kind::kTask:
      return take(store_.tasks, out.tasks);
    case Kind::kNetwork:
      return take(store_.networks, out.networks);
    case Kind::kSecret:
      return take(store_.secrets, out.secrets);
    case Kind::kConfig:
      return take(store_.configs, out.configs);
    case Kind::kCluster: {
      const auto& kept = kept_[at_];
      out.cluster = kept.empty() ? store_.cluster : std::get<ClusterSettings>(*kept.begin()->second);
      done_ = true;
      return true;
    }
  }
  return true;
}

std::function<std::string()> FrozenTables::next() {
  if (done_) return nullptr;
  const auto piece = std::make_shared<Store>();
  piece->index = index_;
  bytes_ = 0;
  while (!take_some(*piece)) {
    kept_.erase(at_);
    at_ = static_cast<Kind>(static_cast<int>(at_) + 1);
    last_.reset();
  }
  return [piece] { return piece->snapshot(); };
}

Result<> BuiltTables::add(const std::string& piece) {
  Store part;
  TRYV(part.restore(piece));
  store_.index = part.index;
  store_.by.merge(part.by);
  store_.nodes.merge(part.nodes);
  store_.services.merge(part.services);
  store_.tasks.merge(part.tasks);
  store_.networks.merge(part.networks);
  store_.secrets.merge(part.secrets);
  store_.configs.merge(part.configs);
  if (!part.cluster.meta.id.empty()) store_.cluster = std::move(part.cluster);
  return {};
}

void BuiltTables::exchange(Store& store) {
  std::swap(store, store_);
  if (store_.index != 0) store.replaced = differences(store_, store);
  store.touch_all();
}

}  // namespace panal
