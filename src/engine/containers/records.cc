#include "engine/containers/records.h"

#include "base/log.h"
#include "model/container_record_json.h"

namespace panal {

static constexpr Duration kWriteDelay = 2s;

void copy_network_state(Container& record, const Container& from) {
  auto networks = from.networks;
  for (auto& [name, e] : networks)  // a link target may have been renamed meanwhile
    if (const auto current = record.networks.find(name); current != record.networks.end())
      e.links = current->second.links;
  record.networks = std::move(networks);
  record.ports = from.ports;
}

bool is_durable(const Container& c) { return !c.host.auto_remove && !c.is_build_step && !c.managed_by_swarm; }

bool restarts_after_reboot(const Container& c) {
  const std::string& policy = c.host.restart_policy.name;
  return is_durable(c) && !policy.empty() && policy != "no";
}

// A container with --rm has nothing that must survive a power loss.
static Database::Durability durability_of(const Container& c) {
  return c.host.auto_remove ? Database::Durability::kVolatile : Database::Durability::kDurable;
}

static Result<> put(Database& db, const Container& c, Database::Durability durability) {
  return db.put("container", c.id, encode_json(c), durability);
}
static Result<> put(Database& db, const Container& c) { return put(db, c, durability_of(c)); }

Records::~Records() {
  if (timer_) loop_.cancel(*timer_);
}

Result<> Records::update(const LivePtr& live, const Edit& edit) {
  if (live->removed) return fail(Code::kNotFound, "No such container: " + live->record.id);
  Container after = live->record;
  edit(after);
  TRYV(put(db_, after));
  edit(live->record_);
  pending_.erase(live->record.id);
  lazy_.erase(live->record.id);
  return {};
}

void Records::update_best_effort(const LivePtr& live, const Edit& edit, Write write) {
  edit(live->record_);
  if (live->removed) return;
  if (write == Write::kDelayed) return schedule_write(live);
  if (write == Write::kLazy) {
    lazy_[live->record.id] = live;
    return;
  }
  if (auto written = put(db_, live->record); !written) {
    log::warn("msg=\"failed to write a container record; retrying\" container={} error=\"{}\"",
              live->record.id, written.error().message);
    return schedule_write(live);
  }
  pending_.erase(live->record.id);
  lazy_.erase(live->record.id);
}

void Records::flush() {
  pending_.merge(std::exchange(lazy_, {}));
  if (timer_) loop_.cancel(*timer_);
  write_pending();
}

// Older releases did not record the target address of a published port.
static void fill_legacy_port_targets(Container& c) {
  for (auto& port : c.ports)
    for (const auto& [name, e] : c.networks)
      if (port.container_ip.empty()) port.container_ip = e.ip_address;
}

Result<std::vector<LivePtr>> Records::load(bool& has_unreadable) {
  TRY(const auto rows, db_.list("container"));
  std::vector<LivePtr> out;
  for (const auto& [id, json] : rows) {
    auto record = decode_json<Container>(json);
    if (record) {
      fill_legacy_port_targets(*record);
      out.push_back(std::make_shared<LiveContainer>(std::move(*record)));
      continue;
    }
    has_unreadable = true;
    log::error(
        "msg=\"failed to decode a container record; ignoring the container and keeping its files\" "
        "container={} error=\"{}\"",
        id, record.error().message);
  }
  return out;
}

Database::WriteSequence Records::set_desired_state(const LivePtr& live, DesiredState desired_state) {
  update_best_effort(live, [desired_state](Container& record) { record.desired_state = desired_state; });
  return restarts_after_reboot(live->record) ? begin_sync() : 0;
}

Task<Result<>> Records::sync(const LivePtr& live) {
  if (!is_durable(live->record)) co_return Result<>{};
  co_return co_await wait_for_sync(begin_sync());
}

Result<> Records::add(const LivePtr& live) { return put(db_, live->record); }

Result<> Records::erase(const LivePtr& live) {
  TRYV(db_.erase("container", live->record.id, durability_of(live->record)));
  pending_.erase(live->record.id);
  lazy_.erase(live->record.id);
  return {};
}

void Records::schedule_write(const LivePtr& live) {
  pending_[live->record.id] = live;
  if (!timer_) timer_ = loop_.call_after(kWriteDelay, [this] { write_pending(); });
}

void Records::write_pending() {
  timer_.reset();
  for (const auto& [id, weak] : std::exchange(pending_, {})) {
    const LivePtr live = weak.lock();
    if (!live || live->removed) continue;
    if (!put(db_, live->record, Database::Durability::kVolatile)) schedule_write(live);
  }
}

}  // namespace panal
