#include "sim/volumes/faults.h"

#include <fmt/format.h>

namespace panal::volume_sim {

int Faults::pick_node() {
  std::vector<int> weighted;
  for (const auto& host : hosts_) {
    const auto is_running = [](const auto& entry) { return entry.second.state == Database::State::kRunning; };
    const size_t weight =
        1 + !host->disk.volumes.empty() + (std::ranges::any_of(host->containers, is_running) ? 4 : 0);
    weighted.insert(weighted.end(), weight, host->index);
  }
  return random_.pick(weighted);
}

void Faults::after(Duration delay, std::function<void()> undo) {
  world_.loop.call_after(delay, [this, generation = generation_, undo = std::move(undo)] {
    if (generation == generation_) undo();
  });
}

void Faults::start(int node) {
  if (!checker_.removed_nodes.contains(node)) world_.restart(node);
}

void Faults::cut_power(int node) {
  world_.crash(node, sim::SimWorld::Crash::kMachine);
  world_.network.set_power(node, false);
  hosts_[static_cast<size_t>(node)]->lose_power();
}

Faults::DiskImage Faults::copy_disk(int node) {
  DiskImage image{node, hosts_[static_cast<size_t>(node)]->disk.volumes, {}};
  sim::SimFiles& files = *world_.node(node).files;
  for (const std::string& name : files.list(kRecordDirectory).value_or(std::vector<std::string>{})) {
    const std::string path = std::string(kRecordDirectory) + "/" + name;
    image.records[path] = files.read(path, SIZE_MAX).value_or("");
  }
  return image;
}

void Faults::restore_disk(const DiskImage& image) {
  world_.note(fmt::format("the disk of n{} is restored from an older copy", image.node + 1));
  cut_power(image.node);
  hosts_[static_cast<size_t>(image.node)]->disk.volumes = image.volumes;
  sim::SimFiles& files = *world_.node(image.node).files;
  for (const auto& [path, text] : image.records) CHECK(replace_file(files, path, text));
  CHECK(files.sync_dir(kRecordDirectory));
}

void Faults::restart_daemon(int node, Duration downtime) {
  world_.stop_for_restart(node, [this, node, downtime] { after(downtime, [this, node] { start(node); }); });
}

void Faults::isolate(int node, bool is_isolated) {
  for (const auto& other : hosts_) {
    if (other->index == node) continue;
    world_.network.cut(node, other->index, is_isolated);
    world_.network.cut(other->index, node, is_isolated);
  }
}

// The databases wake before the daemon, so only the watchdog can keep them from writing.
void Faults::suspend(int node, Duration duration) {
  world_.note(fmt::format("n{} sleeps for {}", node + 1, format_go_duration(duration)));
  Host& host = *hosts_[static_cast<size_t>(node)];
  host.is_asleep = true;
  isolate(node, true);
  world_.node(node).process->loop.stall(world_.timeline.now + duration +
                                        random_.between(Duration(0s), Duration(2s)));
  after(duration, [this, node, &host] {
    host.is_asleep = false;
    isolate(node, false);
  });
}

void Faults::partition(int node, Duration duration) {
  const bool cuts_all = random_.chance(0.6);
  const int direction = random_.between(0, 2);  // outgoing, incoming or both
  for (const auto& other : hosts_) {
    if (other->index == node || (!cuts_all && random_.chance(0.5))) continue;
    for (const auto& [from, to] : {std::pair(node, other->index), std::pair(other->index, node)}) {
      if (direction == (from == node ? 1 : 0)) continue;
      world_.note(
          fmt::format("n{} cannot send to n{} for {}", from + 1, to + 1, format_go_duration(duration)));
      world_.network.cut(from, to, true);
      after(duration, [this, from, to] { world_.network.cut(from, to, false); });
    }
  }
}

// The machines boot in any order.
void Faults::cut_all_power(Duration duration) {
  world_.note("all machines lose power");
  for (const auto& host : hosts_) {
    const int node = host->index;
    if (!world_.is_up(node) || host->is_asleep) continue;
    cut_power(node);
    after(random_.between(Duration(100ms), duration), [this, node] { start(node); });
  }
}

void Faults::fill_disk(int node, Duration duration) {
  world_.note(fmt::format("the disk of n{} is full for {}", node + 1, format_go_duration(duration)));
  Disk& disk = hosts_[static_cast<size_t>(node)]->disk;
  disk.is_full = true;
  if (random_.chance(0.5)) world_.node(node).files->free_bytes = 0;
  after(duration, [this, node, &disk] {
    disk.is_full = false;
    world_.node(node).files->free_bytes.reset();
  });
}

void Faults::inject_one(Duration duration) {
  if (random_.chance(0.05)) return cut_all_power(duration);
  const int node = pick_node();
  if (!world_.is_up(node) || hosts_[static_cast<size_t>(node)]->is_asleep) return;
  switch (random_.between(0, 7)) {
    case 0:
      return suspend(node, duration);
    case 1:
    case 2:
      return partition(node, duration);
    case 3:
      return fill_disk(node, duration);
    case 4:
      return restart_daemon(node, duration);
    case 5:
      world_.crash(node, sim::SimWorld::Crash::kProcess);
      break;
    default:
      cut_power(node);
  }
  after(duration, [this, node] { start(node); });
}

void Faults::heal() {
  ++generation_;
  world_.network.heal();
  for (const auto& host : hosts_) {
    host->is_asleep = host->disk.is_full = false;
    world_.node(host->index).files->heal();
    start(host->index);
  }
}

}  // namespace panal::volume_sim
