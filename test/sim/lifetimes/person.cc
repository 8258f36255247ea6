#include "sim/lifetimes/person.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "base/path.h"
#include "sim/lifetimes/by_hand.h"
#include "sim/lifetimes/plan_checker.h"

namespace panal::lifetime_sim {

static constexpr std::array kSenders = {Via::kHome,          Via::kHome,        Via::kLaptop,
                                        Via::kLaptopWithGit, Via::kFollowedGit, Via::kBrowser};

Person::Person(World& world)
    : world_(world),
      random_(world.random),
      commands_(world),
      usual_via_(random_.pick(kSenders)),
      tracks_env_(random_.chance(0.6)) {}

MemoryDisk& Person::disk_of(Via via) const {
  return via == Via::kHome || via == Via::kBrowser ? world_.disk : world_.laptop;
}

void Person::set_up() {
  MemoryEngine& engine = world_.engine;
  for (const char* reference : {"app:1", "app:latest", "guest:1"}) engine.publish(reference, {});
  engine.publish("app:broken", {.is_broken = true});
  engine.publish("db:1", {.declares_volume = true});
  engine.publish("db:2", {.format = 2, .declares_volume = true});
  engine.publish("db:3", {.format = 2, .data_path = "/var/db", .declares_volume = true});
  CHECK(engine.create(project::Resource::kNetwork, {{"Name", "shared"}}));
  if (random_.chance(0.1)) world_.compose_file = "compose.prod";

  const bool starts_at_home = &disk_of(usual_via_) == &world_.disk || random_.chance(0.4);
  if (starts_at_home) here_ = random_.chance(0.08) ? kToolVolume + "/_data/shop" : "/srv/shop";
  MemoryDisk& disk = starts_at_home ? world_.disk : world_.laptop;
  const std::string directory = starts_at_home ? here_ : kLaptopDirectory;
  const App app = world_.apps.draw();
  disk.put(directory + "/" + world_.compose_file, world_.apps.write(app));
  disk.put(directory + "/shared", "common", project::FileType::kLink);
  disk.put(directory + "/.env", world_.apps.write_file(".env"))->status.mode =
      random_.chance(0.5) ? 0600 : 0644;
  for (const std::string& name : app.list_used_files())
    disk.put(directory + "/" + name, world_.apps.write_file(name));
  world_.note("write in " + directory + ":\n" + disk.text(directory + "/" + world_.compose_file));
  if (!starts_at_home) return;
  copy_to_laptop();
  pass_time();
  if (is_within(here_, kToolVolume) || random_.chance(0.6)) {
    world_.note("compose up");
    CHECK(compose_up(world_, here_, {.has_tools = app.has_tools}));
  }
}

void Person::pass_time() {
  world_.host.now +=
      random_.chance(0.3) ? random_.between(Duration(24h), 40 * 24h) : random_.between(Duration(10s), 1h);
  for (SimContainer& container : world_.engine.containers) {
    world_.engine.workloads.write_row(container);
    if (!container.held.contains(kSettingsTarget) || !random_.chance(0.1)) continue;
    Inode& settings = *container.held.at(kSettingsTarget);
    if (settings.status.is_directory()) continue;
    world_.note(container.name + " writes its settings");
    world_.disk.overwrite(settings, container.read[kSettingsTarget] = world_.apps.write_file(kSettingsFile));
  }
  world_.host.now += 10s;
}

void Person::copy_to_laptop() {
  if (here_.empty() || !world_.disk.exists(here_ + "/" + world_.compose_file)) return;
  world_.note("copy " + here_ + " to the laptop");
  for (const auto& [path, file] : MemoryDisk::list_files(world_.disk.find(here_), ""))
    if (name_of_file(path) != kRowsFile && name_of_file(path) != kFormatFile)
      world_.laptop.put(kLaptopDirectory + path, file->content, file->status.type)->status.mode =
          file->status.mode;
}

Texts Person::draw_edits(const MemoryDisk& disk, const std::string& directory) {
  const App* known = world_.apps.read(disk.text(directory + "/" + world_.compose_file));
  if (!known) return {};
  App app = *known;
  Texts edits;
  if (app.services.at("web").image.ends_with("broken") || app.services.at("web").image.ends_with("missing") ||
      random_.chance(0.6)) {
    world_.note("edit in " + directory + ": " + world_.apps.change(app));
    edits[world_.compose_file] = world_.apps.write(app);
  }
  std::set<std::string> names = app.list_used_files();
  names.insert(".env");
  for (const std::string& name : names) {
    if (!disk.text(directory + "/" + name).empty() && !random_.chance(0.25)) continue;
    world_.note("edit " + directory + "/" + name);
    edits[name] = world_.apps.write_file(name);
  }
  return edits;
}

// One editor writes in place, and another renames a new file.
void Person::edit(MemoryDisk& disk, const std::string& directory) {
  for (const auto& [name, text] : draw_edits(disk, directory)) {
    const InodePtr file = disk.find(directory + "/" + name);
    if (file && !file->status.is_directory() && random_.chance(0.5))
      disk.overwrite(*file, text);
    else
      disk.put(directory + "/" + name, text);
    if (name.starts_with("common/") && !disk.exists(directory + "/shared"))
      disk.put(directory + "/shared", "common", project::FileType::kLink);
  }
}

Answer Person::draw_answer() {
  return random_.chance(0.65)  ? Answer::kAgrees
         : random_.chance(0.7) ? Answer::kOnlyYesFlag
                               : Answer::kDeclines;
}

void Person::deploy() {
  DeployCommand command{.via = random_.chance(0.7) ? usual_via_ : random_.pick(kSenders),
                        .pulls = random_.chance(0.15),
                        .tracks_env = tracks_env_,
                        .answer = draw_answer()};
  const auto has_file = [this](const std::string& path) {
    return world_.disk.exists(path + "/" + world_.compose_file);
  };
  if (command.via == Via::kBrowser && !has_file(world_.directory)) command.via = Via::kHome;
  if (command.via == Via::kHome && !has_file(here_)) command.via = Via::kLaptop;
  command.directory = command.via == Via::kHome      ? here_
                      : command.via == Via::kBrowser ? world_.directory
                                                     : kLaptopDirectory;
  if (command.via == Via::kBrowser)
    command.edits = draw_edits(world_.disk, command.directory);
  else if (random_.chance(0.75))
    edit(disk_of(command.via), command.directory);
  if (random_.chance(0.12))
    command.token = random_.chance(0.7) ? fmt::format("stored{}", ++last_number_) : "";
  if (has_file(world_.directory) && random_.chance(0.1))
    world_.engine.during_build = [this] {
      world_.note("  compose up --force-recreate, during the build");
      world_.count("containers are replaced during a build");
      (void)compose_up(world_, world_.directory,
                       {.recreates = true});  // Its result does not concern the deployment.
    };
  world_.host.now += 5s;
  const Outcome outcome = commands_.run(command);
  const bool is_elsewhere =
      command.via == Via::kHome && here_ != world_.directory && !world_.directory.empty();
  const bool is_moved = command.via != Via::kHome && !world_.directory.empty() && !has_file(world_.directory);
  const bool has_conflict =
      outcome.ending == Ending::kRefused && outcome.error && outcome.error->code == Code::kConflict;
  if (has_conflict && is_moved && has_file(here_)) {
    world_.count("a deployment into a directory that is gone is refused");
    command.chosen_directory = here_;
    commands_.run(command);
  } else if (has_conflict && is_elsewhere) {
    world_.count("a deployment in a copy is refused");
    command.chosen_directory = random_.chance(0.8) || !has_file(world_.directory) ? here_ : world_.directory;
    commands_.run(command);
  }
  if (here_.empty() || (has_file(world_.directory) && random_.chance(0.6))) here_ = world_.directory;
  if (is_within(here_, kToolVolume)) move_directory();
}

void Person::roll_back() {
  const std::deque<HomeRelease>& revisions = commands_.leader().revisions();
  if (!commands_.leader().is_deployed() || revisions.size() < 2) return;
  const HomeRelease target =
      revisions[random_.chance(0.4) ? revisions.size() - 2 : random_.below(revisions.size() - 1)];
  if (!target.content.empty()) commands_.run({.target = target, .answer = draw_answer()});
}

void Person::use_compose() {
  if (!world_.disk.exists(here_ + "/" + world_.compose_file)) return;
  const uint64_t choice = random_.below(10);
  if (choice < 5) {
    const UpOptions options{.pulls = random_.chance(0.4)};
    const Result<> result = compose_up(world_, here_, options);
    world_.note(fmt::format("compose up in {}{}{}", here_, options.pulls ? " after a pull" : "",
                            result ? "" : ": " + result.error().message));
    if (choice > 0) return;
  }
  if (choice == 5 || choice == 6) {
    world_.note("compose stop");
    return compose_stop(world_);
  }
  if (choice == 7) {
    world_.note("pull app:latest");
    CHECK(world_.engine.pull("app:latest"));
    return;
  }
  world_.note(choice == 9 ? "compose down -v" : "compose down");
  compose_down(world_);
  if (choice == 9) remove_project_volumes(world_);
}

void Person::change_surroundings() {
  MemoryEngine& engine = world_.engine;
  SimContainer *web = engine.find_service(kProjectName, "web"), *db = engine.find_service(kProjectName, "db");
  const uint64_t choice = random_.below(10);
  if (choice < 3) {
    const bool is_broken = random_.chance(0.4);
    world_.note(is_broken ? "app:latest is broken in the registry"
                          : "the registry has a new app:latest and db:1");
    engine.publish("app:latest", {.is_broken = is_broken});
    if (!is_broken) engine.publish("db:1", {.declares_volume = true});
  } else if (choice < 5 && web) {
    world_.note("network connect shared web");
    web->networks["shared"] = JsonObject();
  } else if (choice < 7 && db && db->runs()) {
    world_.note("another project joins the network of db");
    start_guest(world_, *db);
  } else if (choice == 7) {
    world_.note("prune");
    prune_system(world_);
  } else if (choice == 8) {
    const bool has_disk = !world_.disk.has_second_disk() || random_.chance(0.5);
    world_.note(has_disk ? "reboot" : "reboot without the second disk");
    reboot(world_, has_disk);
  } else {
    world_.disk.is_second_disk_full = !world_.disk.is_second_disk_full;
    world_.note(world_.disk.is_second_disk_full ? "the second disk is full" : "the second disk has space");
  }
}

void Person::move_directory() {
  if (!world_.disk.exists(here_ + "/" + world_.compose_file)) return;
  const bool is_renamed =
      world_.disk.status(here_).device == 1 && !here_.starts_with("/var/") && random_.chance(0.35);
  const bool uses_disk = !is_renamed && world_.disk.has_second_disk() && random_.chance(0.6);
  const std::string target = fmt::format("{}/{}/shop", uses_disk ? kSecondDisk : "/opt", ++last_number_);
  if (random_.chance(0.5)) {
    world_.note("compose stop");
    compose_stop(world_);
  }
  world_.note(fmt::format("{} {} to {}", is_renamed ? "rename" : "copy", here_, target));
  if (is_renamed) {
    world_.disk.rename(here_, target);
  } else {
    world_.disk.copy(here_, target, random_.chance(0.7) ? MemoryDisk::Times::kKept : MemoryDisk::Times::kNew);
    old_directories_.push_back(here_);
  }
  for (const auto& [path, text] : std::map(world_.disk.written))
    if (is_renamed && is_within(path, here_)) world_.disk.written[target + path.substr(here_.size())] = text;
  here_ = target;
  world_.count(is_renamed ? "the directory is renamed" : "the directory is copied");
}

void Person::delete_old_directory() {
  if (old_directories_.empty() || old_directories_.back() == world_.directory ||
      old_directories_.back() == here_)
    return;
  world_.note("delete " + old_directories_.back());
  world_.disk.erase(old_directories_.back());
  old_directories_.pop_back();
}

// The directory's name is the project's.
bool Person::deploy_under_another_name() {
  if (here_ != world_.directory || !commands_.leader().is_deployed() || here_.starts_with("/var/") ||
      !world_.disk.exists(here_ + "/" + world_.compose_file))
    return false;
  const std::string renamed = parent_of(here_) + "/store";
  world_.note("compose down, and rename " + here_ + " to " + renamed);
  world_.count("a rename changes the project's name");
  compose_down(world_);
  world_.disk.rename(here_, renamed);
  const bool is_refused =
      commands_.run({.project = "store", .directory = renamed, .answer = draw_answer()}).ending ==
      Ending::kRefused;
  if (is_refused) world_.disk.rename(renamed, here_);
  return !is_refused;
}

bool Person::step() {
  pass_time();
  const bool is_deployed = commands_.leader().is_deployed();
  const uint64_t choice = random_.below(100);
  if (choice < 36) {
    deploy();
  } else if (choice < 46) {
    roll_back();
  } else if (choice < 58) {
    use_compose();
  } else if (choice < 73) {
    change_surroundings();
  } else if (choice < 79) {
    edit(world_.disk, here_);
  } else if (choice < 82) {
    copy_to_laptop();
  } else if (choice < 88) {
    move_directory();
  } else if (choice < 91) {
    delete_old_directory();
  } else if (!is_deployed) {
    deploy();
  } else if (choice < 94) {
    commands_.remove();
  } else if (choice < 97) {
    commands_.restore();
  } else if (choice < 99) {
    check_senders_agree(world_, commands_.leader());
  } else {
    return !deploy_under_another_name();
  }
  if (commands_.leader().is_deployed()) commands_.back_up();
  return true;
}

}  // namespace panal::lifetime_sim
