#include "sim/upgrades/layout.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/path.h"

namespace panal::upgrade_sim {

using lifetime_sim::kSecondDisk;

std::vector<std::string> Store::list_files() const {
  if (kind == Kind::kSqliteFile) return {""};
  const std::string main = kind == Kind::kSqlite ? "/app.db" : "/rows";
  return {"/index/rows", main};
}

std::string Layout::name_mount(const std::string& store) const {
  const std::string& parent = stores.at(store).parent;
  return "/data/" + (parent.empty() ? store : parent);
}

std::vector<std::string> Layout::list_stores(const std::string& service) const {
  std::vector<std::string> names = services.at(service).stores;
  if (services.at(service).uses_database) names.emplace_back("db");
  return names;
}

lifetime_sim::Texts Layout::list_images() const {
  lifetime_sim::Texts images;
  for (const auto& [name, service] : services)
    if (service.is_enabled) images[name] = fmt::format("{}:{}", name, service.version);
  return images;
}

static std::string draw_source(World& world, const Layout& layout, const std::string& name) {
  std::vector<std::string> sources = {name, name, "./" + name, "./" + name, kSecondDisk + "/" + name};
  if (layout.stores.empty()) sources.push_back(kSecondDisk);
  for (const auto& [other_name, other] : layout.stores)
    if (other.source.contains('/') && other.kind != Store::Kind::kSqliteFile &&
        other.exclusion != Store::Exclusion::kShare)
      sources.push_back(other.source + "/" + name);
  return world.random.pick(sources);
}

static void add_store(World& world, Layout& layout, const std::string& name, Store::Kind kind) {
  using enum Store::Exclusion;
  sim::Random& random = world.random;
  Store store{.source = draw_source(world, layout, name), .kind = kind};
  if (kind == Store::Kind::kSqliteFile) store.source = "./" + name + ".db";
  const uint64_t choice = random.below(100);
  if (choice < 5) {
    store.exclusion = kLabel;
    world.count("layout: a label excludes a mount");
  } else if (choice < 8) {
    store = {.source = lifetime_sim::kShare + "/" + name, .exclusion = kShare};
    world.count("layout: a mount is on a share");
  } else if (choice < 18) {
    store.is_large = true;
    if (kind == Store::Kind::kFiles && random.chance(0.6)) store.exclusion = kSize;
    world.count(store.exclusion == kSize ? "layout: a mount is too large"
                                         : "layout: a large mount is copied");
  }
  if (kind == Store::Kind::kPostgres) store.kind = kind;
  store.path = lifetime_sim::locate_source(
      {store.source.starts_with("./")  ? kDirectory + store.source.substr(1)
       : store.source.starts_with('/') ? store.source
                                       : lifetime_sim::kProjectName + "_" + store.source});

  if (store.path == kSecondDisk) world.count("layout: a mount is the top of its disk");
  if (is_within(store.path, kSecondDisk)) world.count("layout: a mount is on the second disk");
  if (store.kind == Store::Kind::kSqliteFile) world.count("layout: a mount is a file");
  for (const auto& [other_name, other] : layout.stores)
    if (is_within(store.path, other.path)) world.count("layout: nested mounts");
  layout.stores[name] = std::move(store);
  layout.services.at(name).stores.push_back(name);
}

static Service& add_service(World& world, Layout& layout, const std::string& name, Role role) {
  static constexpr std::array kPolicies = {"no", "always", "unless-stopped", "unless-stopped"};
  return layout.services[name] = {.role = role,
                                  .family = name,
                                  .has_depends_on = world.random.chance(0.7),
                                  .restart_policy = role == Role::kJob ? "no" : world.random.pick(kPolicies)};
}

static void add_application(World& world, Layout& layout, const std::string& name, bool uses_database) {
  using enum Store::Kind;
  static constexpr std::array kKinds = {kFiles, kFiles, kSqlite, kSqlite, kSqliteFile};
  Service& service = add_service(world, layout, name, Role::kApplication);
  service.uses_database = uses_database;
  if (uses_database)
    world.count(service.has_depends_on ? "layout: a database by depends_on"
                                       : "layout: a database by host name");
  if (uses_database && world.random.chance(0.4)) return;
  add_store(world, layout, name, world.random.pick(kKinds));
  const Store& store = layout.stores.at(name);
  if (store.kind == kSqliteFile || store.exclusion != Store::Exclusion::kNone || !world.random.chance(0.2))
    return;
  layout.stores[name + "-cache"] = {
      .path = store.path + "/cache", .exclusion = Store::Exclusion::kLabel, .parent = name};
  service.stores.push_back(name + "-cache");
  world.count("layout: a label excludes a subdirectory");
}

// It has the data of `web`.
static Service& add_helper(World& world, Layout& layout, const std::string& name, Role role) {
  Service& helper = add_service(world, layout, name, role);
  const Service& web = layout.services.at("web");
  helper.family = "web";
  helper.uses_database = web.uses_database;
  if (role == Role::kJob || !web.uses_database || world.random.chance(0.5)) helper.stores = web.stores;
  return helper;
}

Layout Layout::draw(World& world) {
  sim::Random& random = world.random;
  Layout layout;
  const bool has_database = random.chance(0.6);
  add_application(world, layout, "web", has_database);
  if (has_database) {
    add_service(world, layout, "db", Role::kDatabase);
    add_store(world, layout, "db", Store::Kind::kPostgres);
    layout.has_outside_client = random.chance(0.12);
    if (layout.has_outside_client) world.count("layout: the database has a client outside");
  }
  if (random.chance(0.4)) {
    add_application(world, layout, "wiki", has_database && random.chance(0.6));
    world.count(layout.services.at("wiki").uses_database ? "layout: two applications on one database"
                                                         : "layout: two applications with separate data");
  }
  if (random.chance(0.3)) {
    Service& worker = add_helper(world, layout, "worker", Role::kWorker);
    if (random.chance(0.3)) worker.family = "worker";
    world.count("layout: a worker");
  }
  if (random.chance(0.25)) {
    add_helper(world, layout, "migrate", Role::kJob);
    world.count("layout: a migration job");
  }
  if (random.chance(0.3)) {
    Service& proxy = add_service(world, layout, "proxy", Role::kProxy);
    if (layout.stores.contains("web") && random.chance(0.5)) proxy.read_only_stores = {"web"};
    if (random.chance(0.5)) add_store(world, layout, "proxy", Store::Kind::kFiles);
    world.count("layout: a proxy");
  }
  return layout;
}

static std::vector<std::string> write_storage(const Layout& layout, const Service& service) {
  std::vector<std::string> mounts, rules, fields;
  for (const std::string& name : service.stores) {
    const Store& store = layout.stores.at(name);
    const std::string target = layout.name_mount(name);
    if (store.parent.empty()) mounts.push_back(store.source + ":" + target);
    if (store.exclusion == Store::Exclusion::kLabel)
      rules.push_back("-" + target + (store.parent.empty() ? "" : "/cache"));
    if (store.is_large && store.kind == Store::Kind::kFiles && store.exclusion == Store::Exclusion::kNone)
      rules.push_back(target);
  }
  for (const std::string& name : service.read_only_stores)
    mounts.push_back(layout.stores.at(name).source + ":" + layout.name_mount(name) + ":ro");
  if (!mounts.empty()) fields.push_back(fmt::format("volumes: ['{}']", fmt::join(mounts, "', '")));
  if (!rules.empty())
    fields.push_back(fmt::format("labels: {{panal.checkpoint: '{}'}}", fmt::join(rules, ", ")));
  return fields;
}

static std::string write_service(const Layout& layout, const std::string& name) {
  const Service& service = layout.services.at(name);
  std::vector<std::string> fields = write_storage(layout, service), dependencies, variables;
  fields.push_back(
      fmt::format("image: '{}', restart: '{}'", layout.list_images().at(name), service.restart_policy));
  if (name == "web") variables.push_back(fmt::format("SETTING={}", layout.setting));
  if (service.uses_database && service.has_depends_on)
    dependencies.emplace_back("db: {condition: service_started}");
  if (service.uses_database && !service.has_depends_on)
    variables.emplace_back("'DATABASE_URL=postgres://app@db:5432/app'");
  if (name == "web" && layout.services.contains("migrate"))
    dependencies.emplace_back("migrate: {condition: service_completed_successfully}");
  if (service.role == Role::kProxy) {
    dependencies.emplace_back("web: {condition: service_started}");
    fields.emplace_back("ports: ['80:80']");
  }
  if (name == "web" && !layout.services.contains("proxy")) fields.emplace_back("ports: ['8080:80']");
  if (name == "db" && layout.has_outside_client) fields.emplace_back("ports: ['5432:5432']");
  if (!variables.empty()) fields.push_back(fmt::format("environment: [{}]", fmt::join(variables, ", ")));
  if (!dependencies.empty())
    fields.push_back(fmt::format("depends_on: {{{}}}", fmt::join(dependencies, ", ")));
  return fmt::format("  {}: {{{}}}\n", name, fmt::join(fields, ", "));
}

std::string Layout::write() const {
  std::string text = "services:\n", volumes;
  for (const auto& [name, service] : services)
    if (service.is_enabled) text += write_service(*this, name);
  for (const auto& [name, store] : stores)
    if (store.source == name) volumes += "  " + name + ": {}\n";
  return volumes.empty() ? text : text + "volumes:\n" + volumes;
}

}  // namespace panal::upgrade_sim
