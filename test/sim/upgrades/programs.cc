#include "sim/upgrades/programs.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "compose/plan/labels.h"
#include "project/model/requests.h"

namespace panal::upgrade_sim {

using lifetime_sim::kProjectName;
using project::FileType;

static constexpr Duration kBriefService = 2s, kLongerService = 7s;  // around the default monitor period
static constexpr uint64_t kLargeBytes = uint64_t{3} << 30, kPageBytes = 512;
static const std::string kSqliteHeader("SQLite format 3\0", 16);

// A file has a header, then each row after a comma, and then a period.
std::optional<std::set<size_t>> parse_rows(const std::string& content) {
  if (!content.ends_with('.')) return std::nullopt;
  std::set<size_t> rows;
  for (const std::string& row : split(content.substr(0, content.size() - 1), ','))
    if (const auto number = parse_int(row)) rows.insert(static_cast<size_t>(*number));
  return rows;
}

static std::string make_empty_file(const Store& store) {
  const bool is_sqlite = store.kind == Store::Kind::kSqlite || store.kind == Store::Kind::kSqliteFile;
  return (is_sqlite ? kSqliteHeader : "rows") + ".";
}

// Panal takes a file for an SQLite database only if it has whole pages.
static void fill_last_page(lifetime_sim::Inode& file) {
  file.status.size =
      file.status.size / kLargeBytes * kLargeBytes + kPageBytes - file.content.size() % kPageBytes;
}

static std::string read_restart_policy(const SimContainer& container) {
  const std::string policy = string_at(container.host_config, {"RestartPolicy", "Name"});
  return policy == "no" ? "" : policy;
}

Programs::Programs(World& world, const Layout& layout)
    : world_(world), layout_(layout), random_(world.random.fork(2)) {
  world.engine.after_start = std::bind_front(&Programs::begin, this);
  world.engine.await_dependency = std::bind_front(&Programs::await, this);
}

void Programs::publish(const std::string& reference, Program program) {
  world_.engine.publish(reference, {.data_path = ""});
  programs_[world_.engine.registry.at(reference).id] = program;
}

void Programs::prepare_stores() {
  for (const auto& [name, store] : layout_.stores) {
    if (store.kind == Store::Kind::kPostgres) world_.disk.put(store.path + "/PG_VERSION", "17\n");
    if (store.kind != Store::Kind::kSqliteFile && !store.is_large) continue;
    for (const std::string& file : store.list_files()) {
      const InodePtr created = world_.disk.put(store.path + file, make_empty_file(store));
      if (store.is_large) created->status.size = kLargeBytes;
      fill_last_page(*created);
    }
  }
}

void Programs::start_neighbor(const std::string& store) {
  lifetime_sim::MemoryEngine& engine = world_.engine;
  neighbor_store = store;
  publish("neighbor:1", {});
  CHECK(engine.pull("neighbor:1"));
  Json request = JsonObject{{"Image", "neighbor:1"}, {project::kImageIdKey, engine.tags.at("neighbor:1")}};
  JsonObject& host = project::edit_object(request, {"HostConfig"});
  host["Binds"] = JsonArray{Json(layout_.stores.at(store).path + ":" + layout_.name_mount(store))};
  host["RestartPolicy"] = JsonObject{{"Name", "unless-stopped"}};
  project::edit_object(request, {"Labels"}) = {{compose::label::kProject, kNeighbor},
                                               {compose::label::kService, kNeighbor},
                                               {compose::label::kConfigHash, "1"}};
  CHECK(engine.create_container(request.get_object(), kNeighbor, ""));
  CHECK(engine.start_container(*engine.find_container(kNeighbor)));
}

void Programs::begin(SimContainer& container) {
  processes_[container.id] = {};
  on_start(container);
  if (random_.chance(0.3)) advance(container);
}

Result<> Programs::await(const compose::Dependency& dependency) {
  if (dependency.condition == compose::Condition::kStarted) return {};
  const std::string& name = dependency.service;
  run_for(1min, [&] { return works(name) || has_crashed(name); });
  return works(name) ? Result<>{} : fail(Code::kConflict, "the dependency " + name + " has failed");
}

void Programs::exit(SimContainer& container, int code) {
  world_.engine.workloads.end(container);
  container.has_crashed = code != 0;
  container.is_restarting = !read_restart_policy(container).empty();
}

const SimContainer* Programs::find_database() const {
  const SimContainer* database = world_.engine.find_service(kProjectName, "db");
  const bool serves = database && database->runs() && processes_.at(database->id).serving_since;
  return serves && database->paused_until <= world_.host.now ? database : nullptr;
}

// A container reaches its files through what it has mounted, wherever that has gone since. Like any server,
// it initializes a directory that it finds empty.
InodePtr Programs::open_file(const SimContainer& container, const std::string& store_name,
                             const std::string& name) {
  const Store& store = layout_.stores.at(store_name);
  const bool is_remote = store_name == "db" && !container.held.contains(layout_.name_mount(store_name));
  InodePtr at = (is_remote ? *find_database() : container).held.at(layout_.name_mount(store_name));
  const std::vector<std::string> parts = split((store.parent.empty() ? "" : "/cache") + name, '/');
  for (size_t i = 1; i < parts.size(); ++i) {
    InodePtr& child = at->children[parts[i]];
    const bool is_file = i + 1 == parts.size();
    if (!child) {
      child = world_.disk.make_inode(is_file ? FileType::kRegular : FileType::kDirectory, *at);
      if (is_file) child->content = make_empty_file(store);
    }
    at = child;
  }
  return at;
}

bool Programs::can_write(const SimContainer& container) const {
  return container.service == kNeighbor || !layout_.services.at(container.service).uses_database ||
         find_database();
}

bool Programs::write(const SimContainer& container, Row row) {
  if (!can_write(container) || row.stores.empty()) return false;
  std::vector<InodePtr> files;
  for (const std::string& store : row.stores)
    for (const std::string& name : layout_.stores.at(store).list_files())
      files.push_back(open_file(container, store, name));
  // A migration rewrites what is there.
  const auto is_full = [this](const InodePtr& file) { return world_.disk.is_full(*file); };
  if (row.schema == 0 && std::ranges::any_of(files, is_full)) return false;
  for (const InodePtr& file : files) {
    world_.disk.overwrite(
        *file, fmt::format("{},{}.", file->content.substr(0, file->content.size() - 1), rows.size()));
    fill_last_page(*file);
  }
  row.writer = container.service;
  rows.push_back(std::move(row));
  return true;
}

// Only a database and a mount that a checkpoint is meant to cover have a schema.
void Programs::open_data(SimContainer& container) {
  if (!can_write(container)) return;
  const Service& service = layout_.services.at(container.service);
  const Program& program = programs_.at(container.image.id);
  std::vector<std::string> outdated;
  for (const std::string& name : layout_.list_stores(container.service)) {
    const Store& store = layout_.stores.at(name);
    if (store.kind == Store::Kind::kFiles && store.exclusion != Store::Exclusion::kNone) continue;
    int schema = 0;
    const InodePtr file = open_file(container, name, store.list_files().back());
    for (const size_t number : parse_rows(file->content).value_or(std::set<size_t>()))
      if (rows[number].schema > 0 && layout_.services.at(rows[number].writer).family == service.family)
        schema = std::max(schema, rows[number].schema);
    if (schema > program.schema) {
      world_.count("an image refuses newer data");
      return exit(container, 1);
    }
    if (schema < program.schema) outdated.push_back(name);
  }
  if (write(container, {.stores = outdated, .schema = program.schema}))
    world_.note(fmt::format("    {} migrates to schema {} with row {}", container.service, program.schema,
                            rows.size() - 1));
  processes_.at(container.id).is_ready = true;
}

void Programs::serve(SimContainer& container) {
  const Service& service = layout_.services.at(container.service);
  const Defect defect = programs_.at(container.image.id).defect;
  if (defect == Defect::kHangs) return;
  if (defect == Defect::kCrashes) return exit(container, 1);
  if (service.role == Role::kJob) return exit(container, 0);

  std::optional<WallTime>& since = processes_.at(container.id).serving_since;
  if (!since) since = world_.host.now;
  const Duration limit = defect == Defect::kNone            ? Duration::max()
                         : defect == Defect::kServesBriefly ? kBriefService
                                                            : kLongerService;
  const Duration served = std::min(world_.host.now - *since, limit);
  if (service.listens()) {
    container.conduct.may_have_served = true;
    container.conduct.longest_service =
        std::max(container.conduct.longest_service, std::min(served, world_.host.now - watched_since_));
  }
  if (served == limit) return exit(container, 1);

  const bool has_clients = service.role != Role::kDatabase || layout_.has_outside_client;
  container.conduct.has_connections = has_clients;
  if (!has_clients || !random_.chance(0.4)) return;
  write(container, {.stores = layout_.list_stores(container.service),
                    .is_acknowledged = service.listens() || settled_images_.contains(container.image.id)});
}

void Programs::advance(SimContainer& container) {
  if (container.paused_until > world_.host.now) return;
  if (container.is_restarting && random_.chance(0.3))
    (void)world_.engine.launch(container);  // It stays down.
  if (!container.runs()) return;
  if (container.service == kNeighbor) {
    if (random_.chance(0.3)) write(container, {.stores = {neighbor_store}, .is_acknowledged = true});
  } else if (processes_.at(container.id).is_ready) {
    serve(container);
  } else {
    open_data(container);
  }
}

void Programs::tick() {
  for (SimContainer& container : world_.engine.containers) advance(container);
}

// Only the first seconds have ticks.
void Programs::run_for(Duration duration, const std::function<bool()>& is_over) {
  const WallTime end = world_.host.now + duration;
  for (int ticks = 0; world_.host.now < end && !is_over(); ++ticks) {
    world_.host.now = ticks < 15 ? world_.host.now + 1s : end;
    tick();
  }
  if (world_.host.now >= end && duration >= 30s) world_.mover.sync();
}

// A trial lasts until its undo has finished.
void Programs::begin_watch() {
  forget_conduct();
  if (has_unfinished_exchange(world_)) return;
  settled_images_.clear();
  for (const SimContainer& container : world_.engine.containers) settled_images_.insert(container.image.id);
}

void Programs::forget_conduct() {
  watched_since_ = world_.host.now;
  for (SimContainer& container : world_.engine.containers)
    container.conduct = {.may_have_served = container.started != WallTime(),
                         .has_connections = container.conduct.has_connections};
}

// The policy `always` also starts a container that was stopped.
void Programs::reboot() {
  forget_conduct();
  std::vector<SimContainer*> restarted;
  for (SimContainer& container : world_.engine.containers) {
    const std::string policy = read_restart_policy(container);
    const bool has_run = container.started != WallTime();
    if (has_run && (policy == "always" || (!policy.empty() && !container.is_stopped)))
      restarted.push_back(&container);
    container.has_crashed |= container.runs();
    world_.engine.workloads.end(container);
    container.is_restarting = false;
  }
  world_.host.now += 1min;
  for (SimContainer* container : restarted) (void)world_.engine.launch(*container);  // It stays down.
  run_for(random_.between(0s, 8s));
}

bool Programs::works(const std::string& service) const {
  const SimContainer* container = world_.engine.find_service(kProjectName, service);
  if (!container || container->started == WallTime()) return false;
  if (layout_.services.at(service).role == Role::kJob)
    return !container->runs() && !container->has_crashed && !container->is_stopped;
  return container->runs() && processes_.at(container->id).serving_since &&
         programs_.at(container->image.id).defect == Defect::kNone;
}

bool Programs::has_crashed(const std::string& service) const {
  const SimContainer* container = world_.engine.find_service(kProjectName, service);
  return container && container->has_crashed;
}

}  // namespace panal::upgrade_sim
