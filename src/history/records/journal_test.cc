#include "history/records/journal.h"

#include <filesystem>

#include <doctest/doctest.h>
#include "base/fd.h"
#include "base/text.h"
#include "io/loop_test.h"

namespace panal::history {
namespace {

const Workload kWeb{OwnerKind::kStack, "shop", "web", "id1"},
    kDatabase{OwnerKind::kStack, "shop", "db", "id2"};

class SettableLoop final : public test::ImmediateLoop {
 public:
  MonoTime now() const override { return MonoTime(uptime); }
  WallTime wall_now() const override { return boot + uptime; }
  WallTime boot = WallTime(std::chrono::days(20'000));
  Duration uptime = {};
};

struct JournalFixture {
  JournalFixture() {
    char name[] = "/tmp/panal-journal-XXXXXX";
    directory = ::mkdtemp(name);
    journal.emplace(loop, directory);
  }
  ~JournalFixture() { std::filesystem::remove_all(directory); }

  template <class T>
  static T await(Task<T> task) {
    T result;
    const auto run = [&]() -> Task<void> { result = co_await std::move(task); };
    Scope().spawn(run());
    return result;
  }
  void write_batch() { Scope().spawn(journal->write_batch()); }
  std::vector<TimelineEvent> events(const Query& query = {}) {
    return await(journal->read_events(query))->events;
  }
  // Each workload uses half a core and `memory_kib`.
  void run_for(Duration duration, double memory_kib, const std::vector<Workload>& workloads = {kWeb}) {
    for (const Duration end = loop.uptime + duration; loop.uptime < end; loop.uptime += 20s) {
      std::vector<UsageReading> readings;
      readings.reserve(workloads.size());
      for (const Workload& workload : workloads)
        readings.push_back(
            {workload.key(), workload.key(), {static_cast<double>(loop.uptime / 2s), memory_kib * 1024}});
      journal->record(readings);
      if (loop.uptime % 20min == 0s) write_batch();
    }
  }
  std::map<std::string, std::vector<UsagePoint>> usage(Query query) {
    query.topic = Topic::kUsage;
    std::map<std::string, std::vector<UsagePoint>> points;
    for (const std::string& line : split(await(journal->read_usage(query))->usage, '\n'))
      parse_usage_line(line, [&](const UsagePoint& point) {
        points[std::string(key_of_usage_line(line))].push_back(point);
      });
    return points;
  }

  SettableLoop loop;
  std::string directory;
  std::optional<Journal> journal;
};

}  // namespace

TEST_CASE_FIXTURE(JournalFixture, "history: an event is written at once, and its repetitions once a batch") {
  const WallTime start = loop.wall_now();
  for (int i = 0; i < 1000; ++i, loop.uptime += 1s) {
    journal->record(TimelineEvent{.workload = kWeb, .type = EventType::kExited, .exit_code = 1});
    if (i == 0) CHECK(EventFiles(directory).read({}, {}).events.size() == 1);
    if (i % 240 == 0) write_batch();
  }
  REQUIRE(events().size() == 1);
  CHECK(events()[0].count == 1000);
  CHECK(events()[0].first_time == start);
  CHECK(events({.since = start + 10s, .until = start + 20s}).size() == 1);
  CHECK(std::filesystem::file_size(directory + "/2024-10-04.events") < 2500);

  journal->stop();
  journal.emplace(loop, directory);
  loop.uptime += 1h;
  journal->record(TimelineEvent{.workload = kWeb, .type = EventType::kExited, .exit_code = 1});
  REQUIRE(events().size() == 2);
  CHECK(events()[1].count == 1000);
}

TEST_CASE_FIXTURE(JournalFixture, "history: each replica has its own events") {
  for (const char* slot : {"shop_web.1", "shop_web.2", "shop_web.10"})
    journal->record(TimelineEvent{.workload = kWeb, .type = EventType::kOomKilled, .container = slot});
  CHECK(events().size() == 3);
  CHECK(events({.name = "shop_web.1"}).size() == 1);
  CHECK(events({.name = "shop_web.2.taskid"}).size() == 1);
}

TEST_CASE_FIXTURE(JournalFixture, "history: a limited query gets only its incarnations and the outages") {
  const Workload node{OwnerKind::kNode, "pi"}, earlier{OwnerKind::kStack, "shop", "web", "old"};
  for (const Workload& workload : {kWeb, kDatabase, earlier, Workload{OwnerKind::kProject, "shop", "web"}})
    journal->record(TimelineEvent{workload, EventType::kStarted});
  journal->record(TimelineEvent{node, EventType::kRebooted});
  journal->record(TimelineEvent{node, EventType::kAlert});
  CHECK(events().size() == 6);
  CHECK(events({.name = "shop"}).size() == 6);
  CHECK(events({.name = "shop_web", .kind = OwnerKind::kStack}).size() == 4);
  CHECK(events({.is_limited = true, .incarnations = {"id1"}}).size() == 2);
  CHECK(events({.name = "pi", .kind = OwnerKind::kNode, .is_limited = true}).empty());

  REQUIRE(await(journal->remove({.name = "shop_web"})));
  CHECK(events().size() == 3);
}

TEST_CASE_FIXTURE(JournalFixture, "history: usage keeps its mean and maximum as minutes become hours") {
  const WallTime start = loop.wall_now();
  run_for(30min, 100, {kWeb, kDatabase});
  run_for(1min, 1000, {kWeb, kDatabase});
  run_for(29min, 100, {kWeb, kDatabase});
  const auto minutes = usage({.name = "shop_web", .since = start, .until = start + 59min, .limit = 60});
  REQUIRE(minutes.size() == 1);
  REQUIRE(minutes.at("stack,shop,web,").size() == 60);
  CHECK(minutes.at("stack,shop,web,")[30].mean[kMemory] == 1000 * 1024);

  write_batch();
  loop.uptime += std::chrono::days(9);
  write_batch();
  CHECK(!exists(directory + "/2024-10-04.minutes"));
  const auto hours = usage({.since = start, .until = loop.wall_now(), .is_by_owner = true});
  const UsagePoint& hour = hours.at("stack,shop,,").at(0);
  CHECK(hour.mean[kCpu] == doctest::Approx(1));
  CHECK(hour.mean[kMemory] == 2 * 115 * 1024);
  CHECK(hour.max[kMemory] == 2 * 1000 * 1024);

  // A clock in the past deletes nothing.
  loop.boot -= std::chrono::days(1000);
  write_batch();
  CHECK(exists(directory + "/2024-10-04.hours"));
  loop.boot += std::chrono::days(1090);
  write_batch();
  CHECK(list_dir_or_empty(directory).empty());
}

TEST_CASE("history: replicas add up, but a task that moves does not count twice") {
  const auto point = [](Minute first, Minute last) { return UsagePoint{first, last, {1}, {2}, 1}; };
  UsagePoint replicas = point(0, 59), moved = point(0, 19);
  replicas.add(point(0, 59));
  moved.add(point(20, 59));
  CHECK(std::pair(replicas.mean[kCpu], replicas.max[kCpu]) == std::pair(2.0, 4.0));
  CHECK(std::pair(moved.mean[kCpu], moved.max[kCpu]) == std::pair(1.0, 2.0));
}

TEST_CASE_FIXTURE(JournalFixture, "history: damage loses only the lines that it touches") {
  const WallTime start = loop.wall_now();
  for (const char* suffix : {".events", ".minutes"})
    REQUIRE(
        write_file(directory + "/2024-10-04" + suffix, std::string(300'000, '\0') + kWeb.key() + "\t288"));
  journal->record(TimelineEvent{kWeb, EventType::kStarted});
  run_for(21min, 100);
  journal.emplace(loop, directory);
  CHECK(events().size() == 1);
  CHECK(usage({.since = start, .until = start + 1h}).at("stack,shop,web,").size() == 20);
}

}  // namespace panal::history
