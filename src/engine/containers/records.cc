#include "engine/containers/records.h"

#include "base/log.h"
#include "model/container_record_json.h"

namespace panal {

static constexpr Duration kSoon = 2s;

void take_network(Container& record, const Container& from) {
  auto networks = from.networks;
  for (auto& [name, e] : networks)  // another container may have been renamed meanwhile
    if (const auto now = record.networks.find(name); now != record.networks.end())
      e.links = now->second.links;
  record.networks = std::move(networks);
  record.ports = from.ports;
}

bool is_kept(const Container& c) { return !c.host.auto_remove && !c.of_build && !c.managed_by_swarm; }

bool comes_back(const Container& c) {
  const std::string& policy = c.host.restart_policy.name;
  return is_kept(c) && !policy.empty() && policy != "no";
}

// Of one that removes itself a crash of the machine leaves nothing worth keeping.
static Database::Lasts lasting(const Container& c) {
  return c.host.auto_remove ? Database::Lasts::kUntilCrash : Database::Lasts::kBeyondCrash;
}

static Result<> put(Database& db, const Container& c, Database::Lasts lasts) {
  return db.put("container", c.id, to_text(c), lasts);
}
static Result<> put(Database& db, const Container& c) { return put(db, c, lasting(c)); }

Records::~Records() {
  if (timer_) loop_.cancel(*timer_);
}

Result<> Records::change(const LivePtr& live, const Edit& edit) {
  if (live->removed) return fail(Code::kNotFound, "No such container: " + live->c.id);
  Container after = live->c;
  edit(after);
  TRYV(put(db_, after));
  edit(live->record_);
  late_.erase(live->c.id);
  deferred_.erase(live->c.id);
  return {};
}

void Records::note(const LivePtr& live, const Edit& edit, Row row) {
  edit(live->record_);
  if (live->removed) return;
  if (row == Row::kSoon) return write_soon(live);
  if (row == Row::kEventually) {
    deferred_[live->c.id] = live;
    return;
  }
  if (auto written = put(db_, live->c); !written) {
    log::warn("msg=\"failed to write a container record; retrying\" container={} error=\"{}\"", live->c.id,
              written.error().message);
    return write_soon(live);
  }
  late_.erase(live->c.id);
  deferred_.erase(live->c.id);
}

void Records::flush() {
  late_.merge(std::exchange(deferred_, {}));
  if (timer_) loop_.cancel(*timer_);
  write_late_ones();
}

// Of a release whose records did not say where a port leads.
static void tell_where_ports_lead(Container& c) {
  for (auto& port : c.ports)
    for (const auto& [name, e] : c.networks)
      if (port.to.empty()) port.to = e.ip_address;
}

Result<std::vector<LivePtr>> Records::load(bool& damaged) {
  TRY(const auto rows, db_.all("container"));
  std::vector<LivePtr> out;
  for (const auto& [id, json] : rows) {
    auto record = from_text<Container>(json);
    if (record) {
      tell_where_ports_lead(*record);
      out.push_back(std::make_shared<LiveContainer>(std::move(*record)));
      continue;
    }
    damaged = true;
    log::error(
        "msg=\"failed to decode a container record; ignoring the container and keeping its files\" "
        "container={} error=\"{}\"",
        id, record.error().message);
  }
  return out;
}

Database::Written Records::ask(const LivePtr& live, Wish wish) {
  note(live, [wish](Container& r) { r.wish = wish; });
  return comes_back(live->c) ? begin_sync() : 0;
}

Task<Result<>> Records::settle(const LivePtr& live) {
  if (!is_kept(live->c)) co_return Result<>{};
  co_return co_await synced(begin_sync());
}

Result<> Records::add(const LivePtr& live) { return put(db_, live->c); }

Result<> Records::erase(const LivePtr& live) {
  TRYV(db_.erase("container", live->c.id, lasting(live->c)));
  late_.erase(live->c.id);
  deferred_.erase(live->c.id);
  return {};
}

void Records::write_soon(const LivePtr& live) {
  late_[live->c.id] = live;
  if (!timer_) timer_ = loop_.call_after(kSoon, [this] { write_late_ones(); });
}

void Records::write_late_ones() {
  timer_.reset();
  for (const auto& [id, weak] : std::exchange(late_, {})) {
    const LivePtr live = weak.lock();
    if (!live || live->removed) continue;
    if (!put(db_, live->c, Database::Lasts::kUntilCrash)) write_soon(live);
  }
}

}  // namespace panal
