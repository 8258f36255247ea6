#include "sim/backups/scenario.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "recovery/backups/settings.h"
#include "recovery/storage/history.h"
#include "sim/backups/restores.h"
#include "swarm/orchestrator/spec_change.h"

namespace panal::backup_sim {
namespace {

constexpr int kBackupCount = 40;

class Years {
 public:
  Years(uint64_t seed, bool verbose) : world_(seed), random_(world_.random), site_{.world = &world_} {
    world_.is_verbose = verbose;
  }

  std::string run() {
    set_up();
    // Until the first fault, nothing may be reported.
    for (int i = 0; i < 2; ++i) live(site_);
    world_.require(list_vanished().empty(), "a healthy swarm has a vanished item");
    for (int i = 0; i < kBackupCount && world_.violation.empty(); ++i) {
      for (int events = random_.between(0, 2); events > 0; --events) disturb();
      world_.now +=
          random_.chance(0.5) ? random_.between(1min, 30h) : random_.between(24h, std::chrono::days(70));
      live(site_);
      if (copy_ && random_.chance(0.5)) live(*copy_);
      target_.check(site_);
      if (copy_) target_.check(*copy_);
    }
    lose_site();
    return world_.violation;
  }

 private:
  void add_service(const std::string& name, uint64_t replicas, const std::vector<std::string>& sources,
                   const std::string& constraint = "") {
    ServiceSpec spec;
    spec.name = name;
    spec.replicas = replicas;
    spec.task.container.image = "image:1";
    if (!constraint.empty()) spec.task.placement.constraints = {constraint};
    for (const std::string& source : sources) {
      Mount& mount = spec.task.container.mounts.emplace_back();
      mount.type = source.starts_with('/') ? "bind" : "volume";
      mount.source = source;
      mount.target = fmt::format("/{}", spec.task.container.mounts.size());
    }
    Service service;
    service.meta.id = name;
    set_initial_spec(service, std::move(spec), world_.now);
    Command command;
    command.put(Kind::kService, service);
    site_.apply(std::move(command));
    world_.note(fmt::format("service {} x{} {} {}", name, replicas, join(sources, ","), constraint));
  }

  void set_up() {
    site_.store.cluster.meta.id = "cluster";
    site_.store.cluster.task_history = random_.between(1, 2);
    site_.settings.writer = generate_writer(world_.entropy);
    const std::vector<std::string> rules = {"last:1", "last:3", "daily:2,monthly:2", kDefaultKeep};
    site_.settings.keep = random_.pick(rules);
    target_.failure_rate = random_.chance(0.5) ? 0 : 0.05;
    for (const char* app : {"none", "blog", "shop"})
      site_.add_machine({{"app", app}}).container_mounts = {"notes", "/mnt/usb"};
    for (const std::string app : {"blog", "shop"}) {
      const std::vector<std::string> constraints = {"", "node.labels.app==" + app,
                                                    "node.hostname==" + pick_machine().name};
      const std::vector<std::vector<std::string>> mounts = {
          {"data"}, {"data", "wal"}, {"data", "/srv/" + app}};
      add_service(app, 1, random_.pick(mounts), random_.pick(constraints));
    }
    add_service("queue", 2, {random_.chance(0.5) ? "queue" : "queue-{{.Task.Slot}}"});
    site_.settle();
  }

  void write_data(Site& site) {
    std::set<Data*> written;
    for (const auto& [slot, data] : site.mounted_data()) written.insert(data);
    for (Machine& machine : site.machines)
      for (const std::string& name : machine.container_mounts)
        if (machine.is_up) written.insert(&site.ensure_data(machine, name));
    for (Data* data : written) data->content.writes += data->awaits_backup ? 0 : 1;
  }

  void live(Site& site) {
    write_data(site);
    if (!target_.back_up(site) && random_.chance(0.4)) make_room(site);
  }

  // Deleting all older backups must leave no copy but the newest one's.
  void make_room(Site& site) {
    world_.note("old backups are deleted");
    for (const BackupSummary& backup : target_.list(site))
      if (!copy_ || backup.writer == site.settings.writer)
        (void)target_.remove(site, {{backup.id}});  // It refuses the newest one.
    if (const StoredBackup* newest = target_.newest(site); newest && !was_restored_)
      world_.require(target_.used() <= newest->manifest.items.size() + 1, "deleted backups still use space");
    target_.capacity = SIZE_MAX;
  }

  Machine& pick_machine() {
    return *std::next(site_.machines.begin(), static_cast<int>(random_.below(site_.machines.size())));
  }

  std::vector<BackupItem> list_vanished() const {
    std::vector<BackupItem> items =
        target_.newest(site_) ? target_.newest(site_)->manifest.items : std::vector<BackupItem>();
    std::erase_if(items, [this](const BackupItem& item) {
      return !item.is_lost() || std::ranges::count(site_.decisions, item.id, &ItemDecision::item_id) > 0;
    });
    return items;
  }

  void disturb() {
    const uint64_t kind = random_.below(100);
    if (kind < 35) {
      disturb_data(pick_machine());
    } else if (kind < 60) {
      disturb_node(pick_machine());
    } else if (kind < 68) {
      const std::string service = random_.chance(0.5) ? "blog" : "shop";
      world_.note("scale " + service);
      site_.scale(service, 1 - desired_replicas(*site_.store.service(service)));
    } else if (kind < 73) {
      roll_back();
    } else if (kind < 85) {
      answer_problem();
    } else if (kind < 91) {
      world_.clock_error =
          world_.clock_error != 0s ? Duration{} : std::chrono::days(random_.between(-4000, 400));
      world_.note("the clock jumps");
    } else if (kind < 95) {
      target_.capacity = target_.used() + random_.below(8);
    } else if (kind < 97) {
      lose_site();
    } else if (kind < 99) {
      start_clone();
    } else {
      start_second_writer();
    }
    site_.settle();
  }

  void disturb_data(Machine& machine) {
    if (machine.data.empty() || !machine.is_up) return;
    const auto [name, data] =
        *std::next(machine.data.begin(), static_cast<int>(random_.below(machine.data.size())));
    const auto note = [&](const char* action) {
      world_.note(fmt::format("{} {}@{}", action, name, machine.name));
    };
    const uint64_t kind = random_.below(6);
    if (kind == 5) {
      if (data.awaits_backup || machine.unmounted.contains(name)) return;
      note("copy to a new disk");
      machine.data.erase(name);
      site_.ensure_data(machine, name).content = data.content;
    } else if (kind == 0) {
      note("compose down or up with");
      if (machine.container_mounts.erase("/mnt/usb") == 0) machine.container_mounts.insert("/mnt/usb");
    } else if (kind == 1) {
      note("empty");
      machine.data[name] = {{world_.next_number++}, data.origin, /*awaits_backup=*/true};
    } else if (kind == 2) {
      note("prune");
      machine.data.erase(name);
    } else if (!name.starts_with('/')) {
      note("volume rm");
      if (data.awaits_backup) return;
      machine.discarded.push_back({.name = name, .copy = {.time = world_.now}, .origin = data.origin});
      site_.promised.erase(data.content.lineage);
      machine.data.erase(name);
    } else if (auto disk = machine.unmounted.extract(name)) {
      note("mount");
      machine.data[name] = disk.mapped();
    } else {
      note("unmount");
      machine.unmounted.insert(machine.data.extract(name));
      site_.ensure_data(machine, name);
    }
  }

  void disturb_node(Machine& machine) {
    if (&machine == &site_.machines.front()) return;
    const Machine before = machine;
    const Labels labels = site_.store.node(machine.node_id)->spec.labels;
    const uint64_t kind = random_.below(5);
    if (kind == 0) {
      world_.note("drain or activate " + machine.name);
      site_.edit_node(machine.node_id, [](Node& node) {
        node.spec.availability =
            node.spec.availability == Availability::kActive ? Availability::kDrain : Availability::kActive;
      });
    } else if (kind < 3) {
      machine.is_up = !machine.is_up;
      world_.note(machine.name + (machine.is_up ? " starts" : " goes down"));
      site_.edit_node(machine.node_id, [&machine](Node& node) {
        node.state = machine.is_up ? NodeState::kReady : NodeState::kDown;
      });
    } else {
      world_.note("node rm " + machine.name +
                  (kind == 3 ? ", which keeps its disk" : ", which is reinstalled"));
      site_.remove_node(before.node_id);
      if (random_.chance(0.5)) site_.settle();
      site_.join(kind == 3 ? before : Machine{before.name, world_.entropy.swarm_id()}, labels);
    }
  }

  void answer_problem() {
    for (const BackupItem& item : list_vanished()) {
      if (random_.chance(0.6)) {
        world_.note("forget " + item.id);
        site_.decisions.push_back({.item_id = item.id, .is_forgotten = true});
        site_.promised.erase(target_.content_of(item).lineage);
      } else if (random_.chance(0.4) && !exists(target_.content_of(item))) {
        restore_vanished(target_, site_, item);
      }
    }
  }

  // An upgrade has gone wrong, and the user restores an older copy.
  void roll_back() {
    const StoredBackup* older = target_.pick_older(site_);
    if (!older || older->manifest.items.empty()) return;
    const BackupItem item = random_.pick(older->manifest.items);
    Machine* machine = site_.machine_of(item.node_id);
    if (!machine || !machine->is_up || !item.has_data() || item.has_vanished()) return;
    world_.note(fmt::format("restore {} from backup {}", item.id, older->summary.id));
    restore_older_copy(target_, site_, *machine, item);
  }

  bool exists(const Content& content) const {
    const auto is_same = [&content](const auto& entry) {
      return entry.second.content.lineage == content.lineage;
    };
    return std::ranges::any_of(site_.machines, [&](const Machine& machine) {
      return std::ranges::any_of(machine.data, is_same) || std::ranges::any_of(machine.unmounted, is_same);
    });
  }

  void lose_site() {
    // The survivors' data must be what the newest backup knows, apart from later writes.
    target_.capacity = SIZE_MAX;
    live(site_);
    write_data(site_);
    std::vector<Machine> survivors;
    for (const Machine& machine : site_.machines)
      if (&machine != &site_.machines.front() && machine.is_up && machine.unmounted.empty() &&
          random_.chance(0.4))
        survivors.push_back(machine);
    world_.note(fmt::format("the manager is lost, and {} workers survive", survivors.size()));
    site_ = restore_site(target_, site_, std::move(survivors));
    was_restored_ = true;
    live(site_);
  }

  // The original may be off for any length of time.
  void live_as_copy_alone() {
    for (int count = random_.between(1, 4); count > 0; --count) {
      if (random_.chance(0.5)) world_.now += random_.between(24h, std::chrono::days(70));
      live(*copy_);
    }
    world_.require(target_.newest(site_) != nullptr, "the copy has deleted the original's last backup");
  }

  // Someone resumes a test restore while the original goes on.
  void start_second_writer() {
    if (copy_) return;
    world_.note("a second swarm is restored");
    target_.capacity = SIZE_MAX;
    live(site_);
    copy_ = restore_site(target_, site_, {});
    was_restored_ = true;
    live_as_copy_alone();
    target_.check(site_);
    world_.require(find_other_writer(target_.list(site_)) != nullptr,
                   "the original does not notice the second writer");
    live(site_);
  }

  // Someone copies all machines for a test of an upgrade, and both go on with their backups.
  void start_clone() {
    if (copy_) return;
    world_.note("the machines are cloned");
    target_.capacity = SIZE_MAX;
    live(site_);
    copy_ = site_;
    copy_->has_restarted = was_restored_ = true;
    copy_->fingerprint = "clone";
    live_as_copy_alone();
    if (!world_.violation.empty()) return;
    const std::string written_by_clone = target_.newest(*copy_)->summary.id;
    world_.require(target_.newest(site_)->summary.id != written_by_clone,
                   "the original would restore the clone's data");
    const size_t count = target_.list(site_).size();
    live(site_);
    live(*copy_);
    world_.require(target_.list(site_).size() == count + 2, "a backup has expired although a clone writes");
    for (const Site* site : {&site_, &*copy_})
      world_.require(find_other_writer(target_.list(*site)) != nullptr,
                     "a machine does not notice its clone");
  }

  World world_;
  sim::Random& random_;
  Site site_;
  std::optional<Site> copy_;
  Target target_;
  bool was_restored_ = false;
};

}  // namespace

std::string run_seed(uint64_t seed, bool verbose) { return Years(seed, verbose).run(); }

}  // namespace panal::backup_sim
