#include "sim/stacks/releases.h"

namespace panal::sim {

// Such a release fails only after five minutes.
static constexpr double kSilentServerShare = 0.12;

static Mount draw_data_mount(Random& random) {
  Mount mount;
  mount.type = random.chance(0.5) ? "volume" : "bind";
  mount.source = mount.type == "bind" ? "/srv/shop" : "shop_records";
  mount.target = "/data";
  return mount;
}

StackFile Releases::first(const std::string& data_hostname) {
  using enum ShopRole;
  StackFile file{.layout = {.rolls_database_back = random_.chance(0.4),
                            .has_port = random_.chance(0.7),
                            .has_route = random_.chance(0.4)},
                 .secrets = {{kMountedSecret, "0"}, {kUnmountedSecret, "0"}},
                 .kept_snapshots = 5};
  StackLayout& layout = file.layout;
  if (random_.chance(0.65)) {
    layout.data = draw_data_mount(random_);
    if (layout.data->type == "bind" || random_.chance(0.3)) layout.data_hostname = data_hostname;
  }
  file.services = {{kDatabase, {"shop_db", "database-1:0"}},
                   {kFiles, {"shop_files", "app:0", 0}},
                   {kWeb, {"shop_web", "app:0", random_.chance(0.6) ? 1u : 2u}}};
  if (random_.chance(0.6)) layout.web_dependencies.push_back(kDatabase);
  if (random_.chance(0.7)) {
    file.services[kMigration] = {
        .name = "shop_migrate",
        .image = "batch:0",
        .restart = random_.chance(0.5) ? RestartCondition::kNone : RestartCondition::kOnFailure,
        .is_job = random_.chance(0.4)};
    if (random_.chance(0.5)) layout.web_dependencies.push_back(kMigration);
  }
  if (random_.chance(0.5)) file.services[kWorker] = {"shop_worker", "app:0", 1, RestartCondition::kOnFailure};
  if (random_.chance(0.3)) file.services[kExtra] = {"shop_extra", "app:0"};
  may_listen_late_ = random_.chance(0.4);
  return file;
}

void Releases::set_program(StackFile& file, ShopRole role, const std::string& program) {
  file.services.at(role).image = program + ":" + std::to_string(++version_);
}

void Releases::rename(StackFile& file, ShopRole role) {
  std::string& name = file.services.at(role).name;
  name = name.substr(0, name.find('-')) + "-" + std::to_string(++version_);
}

StackFile Releases::next(StackFile file, Changes changes) {
  using enum ShopRole;
  const ShopRole surely_changed = random_.chance(0.7) ? kWeb : kDatabase;
  for (auto& [role, entry] : file.services) {
    entry.variable.clear();
    if (role != surely_changed && random_.chance(0.5)) continue;
    const std::vector<std::string> servers = {"app", "slow", may_listen_late_ ? "warming" : "app"};
    set_program(file, role, role == kWeb ? random_.pick(servers) : program_of(entry));
  }
  for (auto& [name, content] : file.secrets)
    if (random_.chance(0.4)) content = std::to_string(version_);
  if (random_.chance(0.5)) file.kept_snapshots = random_.between(1, 9);
  if (changes == Changes::kOnlyImages) return file;

  if (random_.chance(0.3) && file.services.erase(kExtra) == 0)
    file.services[kExtra] = {"shop_extra", "app:0"};
  if (random_.chance(0.25)) rename(file, kDatabase);
  // Nothing requires the published port of a new service to listen, unless a route uses it.
  if (random_.chance(0.2) && (file.layout.has_route || !may_listen_late_)) rename(file, kWeb);
  if (file.has(kWorker) && random_.chance(0.25)) rename(file, kWorker);
  if (file.has(kMigration) && changes == Changes::kAny && random_.chance(0.2))
    file.services[kMigration].is_job = true;
  return file;
}

std::string Releases::draw_fault(const StackFile& file, ShopRole role, bool is_new, bool is_awaited) {
  const StackLayout& layout = file.layout;
  if (role == ShopRole::kWeb && (layout.has_route || layout.has_port)) {
    const bool must_listen = layout.has_route || !is_new;
    if (must_listen && random_.chance(kSilentServerShare)) return "silent";
    if (random_.chance(0.2)) return "misbound";
  }
  if (role == ShopRole::kWorker && (!is_new || is_awaited) && random_.chance(0.6)) return "quitting";
  if (role == ShopRole::kMigration && random_.chance(0.4)) return "aborting";
  std::vector<std::string> faults = {"crashing", "crashing", "broken", "missing", kUnplaceableProgram};
  if (role != ShopRole::kMigration) faults.emplace_back("unhealthy");
  if (file.services.at(role).restart == RestartCondition::kAny) faults.emplace_back("quitting");
  return random_.pick(faults);
}

ShopRole Releases::break_service(StackFile& file, const StackFile& previous, bool is_awaited) {
  std::vector<ShopRole> roles = {ShopRole::kWeb};
  for (const auto& [role, entry] : file.services)
    if (role != ShopRole::kFiles) roles.push_back(role);
  const ShopRole role = random_.pick(roles);
  const bool is_new = !previous.has(role) || previous.services.at(role).name != file.services.at(role).name;
  set_program(file, role, draw_fault(file, role, is_new, is_awaited));
  return role;
}

}  // namespace panal::sim
