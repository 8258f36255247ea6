#include "project/home/data_steps.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "project/model/clients.h"
#include "project/model/requests.h"
#include "project/state/storage.h"
#include "sys/tls/sha256_digest.h"

namespace panal::project {

using State = DataSet::State;

// A live pass is repeated while it takes longer than this, and half as long as the one before,
// because the last one takes about as long.
static constexpr Duration kShortPass = 250ms, kReportInterval = 2s;
static constexpr int kMaxLivePasses = 3;
// A pause may last a minute, and as long as the slowest disk needs for all of the data.
static constexpr Duration kMinPauseDeadline = 1min;
static constexpr uint64_t kSlowestBytesPerSecond = 10'000'000;

// A repeated order keeps what its first attempt has planned, which has since stopped and replaced containers.
// An old one may have started again, as at a reboot, and the checkpoint then lacks its writes. So it is taken
// again as long as no new image can have changed the data.
Result<DataSets> DataSteps::select_due(DataSets planned, const std::vector<std::string>& services,
                                       const HomeState& home) const {
  TRY(DataSets sets, read_data_sets(machine_.disk, store_));
  for (DataSet& set : sets) {
    if (set.deployment != deployment_ || set.state > State::kCheckpoint) continue;
    std::erase_if(planned, [&set](const DataSet& other) { return other.overlaps(set); });
    bool is_replaced = false, has_old_run = false;
    const auto note = [&](const Container& run) {
      const bool is_old = set.images.contains(run.service) && set.images.at(run.service) == run.image_id;
      is_replaced |= !is_old && run.started > WallTime(Duration(set.time));
      has_old_run |= is_old && (run.is_active() || run.started > WallTime(Duration(set.time)));
    };
    for (const std::string& name : set.upgraded) {
      if (home.containers.contains(name)) std::ranges::for_each(home.containers.at(name), note);
      if (home.last_runs.contains(name)) note(home.last_runs.at(name));
    }
    if (!is_replaced) {
      planned.push_back(set);
      continue;
    }
    set.must_stay |= has_old_run;
    TRYV(store(set));
  }
  std::erase_if(planned, [&services](const DataSet& set) {
    return std::ranges::find_first_of(set.upgraded, services) == set.upgraded.end();
  });
  return planned;
}

std::string DataSteps::make_id(const DataSet& set) const {
  return sha256_hex(fmt::format("{} {} {} {}", deployment_, set.id, set.time, set.copies.front().path))
      .substr(0, 12);
}

// A rename cannot leave its file system.
Result<std::string> DataSteps::make_directory(const std::string& id, size_t index,
                                              const DataCopy& copy) const {
  TRY(const Place data, machine_.mover.locate(copy.path));
  TRY(const Place own, machine_.mover.locate(store_.path()));
  const std::string parent =
      data.top == own.top ? own.path + "/data"
                          : clean_absolute_path(data.top + "/" + kCheckpointsName + "/" + store_.project());
  // A container that mounts the top of a disk can put a link there.
  for (const std::string& path : {parent.substr(0, parent.rfind('/')), parent}) {
    if (machine_.disk.status(path).type == FileType::kLink)
      return fail(Code::kConflict, path + " is a symbolic link: remove it");
    TRYV(machine_.disk.make_directory(path, 0700));
  }
  return fmt::format("{}/{}-{}", parent, id, index + 1);
}

Result<> DataSteps::store(const DataSet& set, const std::string& replaced_id) const {
  TRY(DataSets sets, read_data_sets(machine_.disk, store_));
  std::erase_if(sets, [&](const DataSet& other) { return other.id == set.id || other.id == replaced_id; });
  sets.insert(std::ranges::upper_bound(sets, set.time, {}, &DataSet::time), set);
  return write_data_sets(machine_.disk, store_, sets);
}

Result<> DataSteps::copy(const DataSet& set, const std::string& note) const {
  WallTime reported = machine_.now();
  uint64_t done = 0;
  for (const DataCopy& copy : set.copies) {
    const auto progress = [&](uint64_t bytes) {
      if (machine_.now() - reported < kReportInterval) return;
      reported = machine_.now();
      machine_.report(fmt::format("checkpoint: {} of {}, {}", human_size(static_cast<double>(done + bytes)),
                                  human_size(static_cast<double>(set.count_bytes())), note));
    };
    if (const Result<> copied = machine_.mover.copy({copy.path, copy.directory, copy.kept}, progress);
        !copied)
      return fail(wrap("take the checkpoint of " + copy.source, copied.error()));
    done += copy.size_bytes;
  }
  return {};
}

// One write hands the directories of the replaced copies over, and marks the remaining ones for removal.
Result<> DataSteps::add_checkpoint(DataSet& set) const {
  set.deployment = deployment_;
  set.time = machine_.now().time_since_epoch().count();
  set.id = make_id(set);
  TRY(DataSets sets, read_data_sets(machine_.disk, store_));
  for (DataSet& earlier : sets)
    if (has_name(set.replaced, earlier.id))
      earlier.state = State::kIncomplete;
    else if (earlier.state == State::kCheckpoint && earlier.overlaps(set))
      earlier.state = State::kBeforeFailure;
  for (size_t i = 0; i < set.copies.size(); ++i) {
    DataCopy& copy = set.copies[i];
    TRY(const std::string fresh, make_directory(set.id, i, copy));
    const auto take_over = [&](const DataCopy& other) {
      const bool fits = copy.directory.empty() && other.path == copy.path &&
                        other.directory.starts_with(fresh.substr(0, fresh.rfind('/') + 1));
      if (fits) copy.directory = other.directory;
      return fits;
    };
    for (DataSet& earlier : sets)
      if (has_name(set.replaced, earlier.id)) std::erase_if(earlier.copies, take_over);
    if (copy.directory.empty()) copy.directory = fresh;
  }
  sets.push_back(set);
  return write_data_sets(machine_.disk, store_, sets);
}

Result<> DataSteps::begin_checkpoints(DataSets& due) const {
  for (DataSet& set : due) {
    set.state = State::kIncomplete;
    TRYV(set.id.empty() ? add_checkpoint(set) : store(set));
  }
  TRYV(discard_data_sets(machine_, store_, [this](const DataSet& set) {
    return set.state == State::kIncomplete && set.deployment != deployment_;
  }));
  for (const DataSet& set : due) {
    std::string note = "while the services run";
    Duration previous = Duration::max();
    for (int pass = 1; pass <= kMaxLivePasses; ++pass) {
      const WallTime start = machine_.now();
      TRYV(copy(set, note));
      const Duration time = machine_.now() - start;
      if (time < kShortPass || time > std::exchange(previous, time) / 2) break;
      note = fmt::format("before a stop of {} {} s", pass == 1 ? "at most" : "about", time / 1s + 1);
    }
  }
  return {};
}

Result<> DataSteps::stop(const std::vector<std::string>& services) const {
  TRY(std::vector<Container> containers, machine_.engine.list_containers(store_.project()));
  std::erase_if(containers,
                [&](const Container& container) { return !has_name(services, container.service); });
  return machine_.engine.stop(make_lifecycle(store_.project(), release_), containers);
}

// A copy of a paused server lacks what that has only in memory, so the undo would lose it. With another
// client, the undo returns no data, and the server keeps running.
Result<std::vector<std::string>> DataSteps::list_saving_databases(const DataSet& set) const {
  TRY(const std::vector<Container> containers, machine_.engine.list_containers(store_.project()));
  std::vector<std::string> services;
  for (const Container& container : containers) {
    if (!container.is_active()) continue;
    if (has_name(set.others, container.service)) return std::vector<std::string>();
    if (has_name(set.databases, container.service) && is_memory_database_image(container.image))
      services.push_back(container.service);
  }
  return services;
}

Result<> DataSteps::finish_checkpoints(const DataSets& due) const {
  for (DataSet set : due) {
    TRYV(stop(set.upgraded));
    TRY(const std::vector<std::string> saving, list_saving_databases(set));
    TRYV(stop(saving));
    TRY(const auto writers, list_data_users(machine_, store_.project(), set, Use::kWrites));
    TRY(const std::vector<Container> containers, machine_.engine.list_containers(store_.project()));
    std::vector<std::string> ids;
    for (const Container& writer : writers) {
      ids.push_back(writer.id);
      set.must_stay |= writer.is_one_off || !has_name(set.databases, writer.service);
    }
    // Nothing may start these meanwhile, such as a backup that had stopped them.
    for (const Container& container : containers)
      if (has_name(set.upgraded, container.service)) ids.push_back(container.id);

    const Duration deadline = kMinPauseDeadline + 1s * (set.count_bytes() / kSlowestBytesPerSecond);
    TRYV(machine_.engine.while_paused(ids, deadline, [&] {
      set.time = machine_.now().time_since_epoch().count();
      return copy(set, "while the services are stopped");
    }));
    if (!saving.empty()) TRYV(machine_.engine.start(make_lifecycle(store_.project(), release_), saving));
    TRY(const std::vector<Container> resumed, machine_.engine.list_containers(store_.project()));
    for (const Container& container : resumed)
      set.must_stay |= container.is_active() &&
                       (has_name(set.others, container.service) || has_name(set.upgraded, container.service));
    set.state = State::kCheckpoint;
    TRYV(store(set));
  }
  if (!due.empty()) machine_.report("");
  return {};
}

Result<> DataSteps::exchange(const DataSets& incoming, const HomeState& home,
                             const std::vector<std::string>& working_ids) const {
  const Images images = find_data_images(home, list_recorded_images(home));
  std::vector<Exchange> exchanges;
  std::vector<std::string> stopping;
  for (const DataSet& set : incoming) {
    DataSet outgoing = set;
    outgoing.deployment = deployment_;
    outgoing.state = State::kSetAside;
    outgoing.time = machine_.now().time_since_epoch().count();
    outgoing.id = make_id(outgoing);
    if (set.state == State::kSetAside) outgoing.newer_images.clear();
    for (const std::string& name : set.upgraded) outgoing.images[name];
    std::erase_if(outgoing.images, [&images](const auto& entry) { return !images.contains(entry.first); });
    for (auto& [name, id] : outgoing.images) id = images.at(name);
    outgoing.was_working =
        has_name(working_ids, set.id) || has_working_clients(outgoing, home, machine_.now());
    for (size_t i = 0; i < set.copies.size(); ++i) {
      TRY(outgoing.copies[i].directory, make_directory(outgoing.id, i, set.copies[i]));
    }
    exchanges.push_back({set, std::move(outgoing)});

    stopping.insert(stopping.end(), set.upgraded.begin(), set.upgraded.end());
    stopping.insert(stopping.end(), set.others.begin(), set.others.end());
    TRY(const auto users, list_data_users(machine_, store_.project(), set, Use::kWritesOrHolds));
    for (const Container& user : users) stopping.push_back(user.service);
  }
  TRYV(stop(stopping));
  TRYV(write_exchanges(machine_.disk, store_, exchanges));
  return rename_data();
}

// The order that has begun the exchange would have replaced the containers that the data does not belong to.
// They go, so that nothing starts them, and so that the next upgrade begins at the images of the data.
Result<> DataSteps::finish_exchange() const {
  TRYV(rename_data());
  TRY(const std::vector<Exchange> exchanges, read_exchanges(machine_.disk, store_));
  if (exchanges.empty() || exchanges.front().outgoing.deployment == deployment_) return {};
  Images images;
  for (const Exchange& exchange : exchanges) images.merge(Images(exchange.incoming.images));
  TRY(const std::vector<Container> containers, machine_.engine.list_containers(store_.project()));
  for (const Container& container : containers)
    if (images.contains(container.service) && images.at(container.service) != container.image_id)
      TRYV(machine_.engine.remove(Resource::kContainer, container.id));
  TRY(auto runs, store_.read_last_runs());
  for (auto& [service, text] : runs) {
    if (!images.contains(service)) continue;
    Container run = Container::decode(parse_request(text));
    run.image_id = images.at(service);
    text = run.encode_last_run();
  }
  TRYV(store_.write_last_runs(runs));
  return end_exchange();
}

Result<> DataSteps::rename_data() const {
  TRY(std::vector<Exchange> exchanges, read_exchanges(machine_.disk, store_));
  for (Exchange& exchange : exchanges) {
    if (exchange.is_vacated) continue;
    for (const DataCopy& copy : exchange.incoming.copies)
      if (!machine_.disk.exists(copy.directory + "/data"))
        return fail(Code::kNotFound, "the disk of " + copy.source + " is not mounted");
    for (const DataCopy& copy : exchange.outgoing.copies) {
      TRYV(machine_.disk.make_directory(copy.directory, 0700));
      TRYV(machine_.mover.move(copy.path, copy.directory + "/data", copy.kept));
    }
    exchange.is_vacated = true;
    TRYV(write_exchanges(machine_.disk, store_, exchanges));
  }
  for (const auto& [incoming, outgoing, is_vacated] : exchanges) {
    for (const DataCopy& copy : outgoing.copies)
      if (!machine_.disk.exists(copy.directory + "/data"))
        return fail(Code::kNotFound, "the disk of " + copy.source + " is not mounted");
    for (const DataCopy& copy : incoming.copies)
      TRYV(machine_.mover.move(copy.directory + "/data", copy.path, copy.kept));
    for (const DataCopy& copy : incoming.copies) TRYV(machine_.mover.discard(copy.directory));
    TRYV(store(outgoing, incoming.id));
    // The checkpoints of the retries must not pass for the first one of a later failure.
    TRYV(discard_data_sets(machine_, store_, [&](const DataSet& set) {
      const bool is_of_retry = set.time > incoming.time && set.time < outgoing.time && !set.was_working;
      return is_of_retry && set.state != State::kSetAside && set.images == incoming.images &&
             incoming.covers(set);
    }));
  }
  return {};
}

Result<> DataSteps::end_exchange() const { return write_exchanges(machine_.disk, store_, {}); }

}  // namespace panal::project
