#include "engine/containers/records.h"

#include <algorithm>

#include "base/log.h"
#include "container/links.h"
#include "model/container_record_json.h"

namespace panal {

static constexpr Duration kWriteDelay = 2s;

// A container with --rm has nothing that must survive a power loss.
static Database::Durability durability_of(const Container& c) {
  return c.host.auto_remove ? Database::Durability::kVolatile : Database::Durability::kDurable;
}

static Result<> put_row(Database& db, const Container& c, Database::Durability durability) {
  return db.put("container", c.id, encode_json(c), durability);
}

// Older releases did not record the target address of a published port.
static void fill_legacy_port_targets(Container& c) {
  for (auto& port : c.ports)
    for (const auto& [name, endpoint] : c.networks)
      if (port.container_ip.empty()) port.container_ip = endpoint.ip_address;
}

void copy_network_state(Container& record, const Container& from) {
  auto networks = from.networks;
  for (auto& [name, endpoint] : networks)  // a link target may have been renamed meanwhile
    if (const auto current = record.networks.find(name); current != record.networks.end())
      endpoint.links = current->second.links;
  record.networks = std::move(networks);
  record.ports = from.ports;
}

Records::~Records() {
  if (timer_) loop_.cancel(*timer_);
}

Result<> Records::load() {
  TRY(const auto rows, db_.list("container"));
  for (const auto& [id, json] : rows) {
    auto record = decode_json<Container>(json);
    if (!record) {
      has_unreadable_rows_ = true;
      log::error("failed to decode a container record; ignoring the container and keeping its files",
                 {{"container", id}, {"error", record.error().message}});
      continue;
    }
    fill_legacy_port_targets(*record);
    const auto live = std::make_shared<LiveContainer>(std::move(*record));
    names_[live->record.name] = live->record.id;
    containers_[live->record.id] = live;
  }
  return {};
}

std::vector<LivePtr> Records::snapshot() const {
  std::vector<LivePtr> copy;
  copy.reserve(containers_.size());
  for (const auto& [id, live] : containers_) copy.push_back(live);
  return copy;
}

LivePtr Records::get(const std::string& id) const {
  const auto it = containers_.find(id);
  return it == containers_.end() ? nullptr : it->second;
}

Result<LivePtr> Records::find(const std::string& reference) const {
  const std::string name = reference.starts_with('/') ? reference.substr(1) : reference;
  if (LivePtr live = get(name)) return live;
  // A name may be reserved for a container that is still being created, and then matches nothing here.
  if (const auto it = names_.find(name); it != names_.end())
    if (LivePtr live = get(it->second)) return live;
  const auto has_prefix = [&](auto it) { return it != containers_.end() && it->first.starts_with(name); };
  if (const auto it = containers_.lower_bound(name); !name.empty() && has_prefix(it)) {
    if (has_prefix(std::next(it)))
      return fail(Code::kInvalid, "multiple IDs found with provided prefix: " + name);
    return it->second;
  }
  if (name.contains('/')) return find_by_link_name(name);
  return fail(Code::kNotFound, "No such container: " + reference);
}

// Resolves "OWNER/ALIAS" to the container that OWNER links to under that alias.
Result<LivePtr> Records::find_by_link_name(const std::string& name) const {
  const size_t slash = name.find('/', 1);
  TRY(const LivePtr owner, find(name.substr(0, slash)));
  for (const auto& text : owner->record.host.links) {
    const auto link = parse_link(text);
    // find() would treat a target with a slash as a link name again, and could recurse without end.
    if (link && link->alias == name.substr(slash + 1) && !link->target.contains('/'))
      return find(link->target);
  }
  return fail(Code::kNotFound, "No such container: " + name);
}

const Container& Records::network_owner(const Container& c) const {
  const Container* owner = &c;
  // `seen` ends a cycle of containers that refer to each other.
  for (std::set<std::string> seen; joins_network(*owner) && seen.insert(owner->id).second;) {
    const auto next = find(*joined_container(owner->host.network_mode));
    // A container with NetworkDisabled has no generated files in /etc that another one could use.
    if (!next || (*next)->record.config.network_disabled) break;
    owner = &(*next)->record;
  }
  return *owner;
}

std::string Records::container_using_image(const std::string& image_id, bool& running) const {
  std::string user;
  running = false;
  for (const auto& [id, live] : containers_) {
    const Container& c = live->record;
    const bool mounts_image = std::ranges::find(c.mounts, image_id, &MountPoint::image_id) != c.mounts.end();
    // `image_index` is the ID of the multi-platform image from which the container's image was selected.
    if (c.image_id != image_id && c.image_index != image_id && !mounts_image) continue;
    user = id.substr(0, 12);
    running = is_up(c.state.phase);
    if (running) break;
  }
  return user;
}

std::vector<std::string> Records::containers_using_volume(const std::string& name) const {
  const auto is_volume = [&](const MountPoint& mount) {
    return mount.type == "volume" && mount.name == name;
  };
  std::vector<std::string> ids;
  for (const auto& [id, live] : containers_)
    if (std::ranges::any_of(live->record.mounts, is_volume)) ids.push_back(id);
  return ids;
}

Result<> Records::check_name_free(const std::string& name) const {
  const auto it = names_.find(name);
  if (it == names_.end()) return {};
  return fail(Code::kConflict,
              "Conflict. The container name \"/" + name + "\" is already in use by container \"" +
                  it->second +
                  "\". You have to remove (or rename) that container to be able to reuse that name.");
}

void Records::reserve_name(const Container& c) { names_[c.name] = c.id; }

void Records::release_name(const Container& c) {
  if (const auto it = names_.find(c.name); it != names_.end() && it->second == c.id) names_.erase(it);
}

Result<> Records::add(const LivePtr& live) {
  TRYV(put_row(db_, live->record, durability_of(live->record)));
  containers_[live->record.id] = live;
  return {};
}

Result<> Records::erase(const LivePtr& live) {
  const Container& c = live->record;
  TRYV(db_.erase("container", c.id, durability_of(c)));
  mark_written(c.id);
  release_name(c);
  containers_.erase(c.id);
  return {};
}

Result<> Records::rename(const LivePtr& live, const std::string& name) {
  TRYV(check_name_free(name));
  const std::string old_name = live->record.name;
  const auto update_references = [&](Container& c) { rename_references(c, live->record.id, old_name, name); };
  TRYV(update(live, [&](Container& c) {
    c.name = name;
    for (auto& [network, endpoint] : c.networks) std::ranges::replace(endpoint.dns_names, old_name, name);
    update_references(c);
  }));
  names_.erase(old_name);
  reserve_name(live->record);
  for (const auto& [id, other] : containers_)
    if (refers_to(other->record, old_name)) update_best_effort(other, update_references);
  return {};
}

Result<> Records::update(const LivePtr& live, const Edit& edit) {
  if (live->removed) return fail(Code::kNotFound, "No such container: " + live->record.id);
  Container after = live->record;
  edit(after);
  TRYV(put_row(db_, after, durability_of(after)));
  edit(live->record_);
  mark_written(after.id);
  return {};
}

void Records::update_best_effort(const LivePtr& live, const Edit& edit, Write write) {
  CHECK(write != Write::kRequired);
  edit(live->record_);
  const Container& c = live->record;
  // A write would bring back the row of a removed container.
  if (live->removed) return;
  if (write == Write::kLazy) {
    lazy_.insert(c.id);
  } else if (write == Write::kDelayed) {
    schedule_write(c.id);
  } else if (auto written = put_row(db_, c, durability_of(c))) {
    mark_written(c.id);
  } else {
    log::warn("failed to write a container record; retrying",
              {{"container", c.id}, {"error", written.error().message}});
    schedule_write(c.id);
  }
}

void Records::flush() {
  pending_.merge(std::exchange(lazy_, {}));
  if (timer_) loop_.cancel(*timer_);
  write_pending();
}

Task<Result<>> Records::sync(const LivePtr& live) {
  if (!is_durable(live->record)) co_return Result<>{};
  co_return co_await wait_for_sync(begin_sync());
}

void Records::mark_written(const std::string& id) {
  pending_.erase(id);
  lazy_.erase(id);
}

void Records::schedule_write(const std::string& id) {
  pending_.insert(id);
  if (!timer_) timer_ = loop_.call_after(kWriteDelay, [this] { write_pending(); });
}

void Records::write_pending() {
  timer_.reset();
  for (const auto& id : std::exchange(pending_, {}))
    // These late writes schedule no sync (kVolatile), because no client waits for them. A failed one is
    // retried.
    if (const LivePtr live = get(id); live && !put_row(db_, live->record, Database::Durability::kVolatile))
      schedule_write(id);
}

}  // namespace panal
