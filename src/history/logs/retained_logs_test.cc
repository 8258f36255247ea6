#include "history/logs/retained_logs.h"

#include <fcntl.h>

#include <filesystem>
#include <random>

#include <fmt/format.h>

#include <doctest/doctest.h>
#include "engine/logs/json_file_writer.h"
#include "io/loop_test.h"

namespace panal::history {
namespace {

// Containers whose conmon is a fake, and a daemon that can be replaced at any point.
class LogWorld {
 public:
  struct Box {
    LogOrigin origin;
    std::string directory;
    int rotations = 0;
  };

  LogWorld() {
    char name[] = "/tmp/panal-history-XXXXXX";
    root = ::mkdtemp(name);
    start_daemon();
  }
  ~LogWorld() { std::filesystem::remove_all(root); }

  void start_daemon() {
    const auto find = [this](const std::string& id) {
      return boxes.contains(id) ? std::optional(boxes.at(id).directory) : std::nullopt;
    };
    logs.emplace(RetainedLogs::Deps{loop, root, "boot", find, [this] { return room; }});
  }
  Box& create(const std::string& service, bool is_json) {
    const std::string id = fmt::format("{:064}", ++created_count_);
    Box& box = boxes[id] = {{{OwnerKind::kProject, "shop", service}, id, "shop-" + service + "-1", is_json},
                            root + "/containers/" + id};
    REQUIRE(make_dirs(box.directory));
    return box;
  }
  void write(const Box& box, const std::string& text, char tag = 'F') {
    const Fd file(
        ::open(raw_log_path(box.directory).c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
    REQUIRE(write_all(file.get(), fmt::format("{} stdout {} {}\n", rfc3339_nano(now), tag, text)));
  }
  static void convert(const Box& box) {
    JsonLog log(box.directory, box.origin.id, {0, 1000}, "boot");
    while (box.origin.is_json && log.step("", false) == JsonLog::StepResult::kMore) continue;
  }
  static void rotate(Box& box, bool compresses) {
    const std::string raw = raw_log_path(box.directory);
    if (!box.origin.is_json) {
      const LogSegment rotated{.path = raw + "." + std::to_string(++box.rotations)};
      if (::rename(raw.c_str(), rotated.path.c_str()) == 0 && compresses) REQUIRE(compress_log(rotated));
      REQUIRE(write_file(raw, ""));
      return;
    }
    JsonLog log(box.directory, box.origin.id, {1, 1000, compresses}, "boot");
    for (int i = 0; i < 2; ++i)
      if (log.step("", false) == JsonLog::StepResult::kRotate) REQUIRE(log.rotate());
    if (const auto next = log.next_to_compress()) REQUIRE(compress_log(*next));
  }
  void hold(const Box& box) { run(logs->hold({box.origin, box.directory})); }
  void remove(const Box& box) {
    hold(box);
    REQUIRE(remove_tree(box.directory));
    boxes.erase(std::string(box.origin.id));
  }

  Result<Report> search(const Query& query) {
    Result<Report> report;
    const auto list = [this] {
      std::vector<CurrentLog> current;
      for (const auto& [id, box] : boxes) {
        convert(box);
        current.push_back({box.origin, box.directory});
      }
      return current;
    };
    const auto request = [&]() -> Task<void> { report = co_await logs->search(query, list); };
    run(request());
    return report;
  }
  // Reads page by page, and returns the oldest line first.
  std::vector<std::string> lines(Query query) {
    std::vector<std::string> texts;
    for (bool has_more = true; has_more;) {
      const Report page = search(query).value();
      CHECK(page.gaps.empty());
      for (const FoundLine& line : page.lines) texts.push_back(line.text);
      has_more = page.is_truncated && !page.lines.empty();
      if (has_more) query.until = page.lines.back().time;
    }
    return {texts.rbegin(), texts.rend()};
  }
  static void run(Task<void> task) { Scope().spawn(std::move(task)); }

  test::ImmediateLoop loop;
  std::string root;
  WallTime now = WallTime(1'700'000'000s);
  LogRoom room{1 << 30};
  std::map<std::string, Box> boxes;
  std::optional<RetainedLogs> logs;

 private:
  int created_count_ = 0;
};

// Kills the daemon at one of the points of a removal, which the next daemon completes.
void remove_with_crash(LogWorld& world, const LogWorld::Box box, uint64_t point) {
  const HeldLogs held(world.root + "/held", "boot");
  if (point == 0) REQUIRE(make_dirs(held.path(box.origin) + ".tmp"));
  if (point >= 1) world.hold(box);
  if (point == 2) ::unlink(raw_log_path(box.directory).c_str());
  if (point >= 3) REQUIRE(remove_tree(box.directory));
  if (point >= 4) world.boxes.erase(box.origin.id);
  if (point >= 5) REQUIRE(held.complete(box.origin));
  if (point >= 6)
    REQUIRE(LogArchive(world.root + "/logs")
                .add(box.origin, open_log_files(held.path(box.origin), box.origin).value(), 1 << 30));
  if (point >= 7) ::unlink((held.path(box.origin) + "/origin.json").c_str());
  world.start_daemon();
  // Before the deletion of its first file, the container may instead run again.
  if (point == 2 || point == 3) world.remove(box);
}

}  // namespace

TEST_CASE("history: no log line is lost or repeated across rotation, replacement and a killed daemon") {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    LogWorld world;
    std::vector<std::string> written;
    for (int step = 0; step < 60; ++step) {
      if (world.boxes.empty() || random() % 10 == 0) world.create(random() % 2 ? "web" : "db", random() % 2);
      LogWorld::Box& box = std::next(world.boxes.begin(), random() % world.boxes.size())->second;
      world.now += 1us;  // conmon gives one time to all lines of a write.
      for (uint64_t count = random() % 6; count > 0; --count) {
        const bool is_split = random() % 4 == 0;
        if (is_split) world.write(box, "split ", 'P');
        world.write(box, fmt::format("line {}", written.size()));
        written.push_back(fmt::format("{}line {}", is_split ? "split " : "", written.size()));
      }
      const uint64_t action = random() % 10;
      if (action < 3) LogWorld::rotate(box, action == 0);
      if (action == 3) LogWorld::convert(box);
      if (action == 4) world.remove(box);
      if (action == 5) remove_with_crash(world, box, random() % 8);
      if (action == 6 || step == 59)
        REQUIRE(world.lines({.name = "shop", .limit = 5 + static_cast<int64_t>(random() % 50)}) == written);
    }
  }
}

TEST_CASE("history: lines at the borders of chunks are found once, before and after the removal") {
  LogWorld world;
  const LogWorld::Box& box = world.create("web", false);
  const std::string padding(8000, 'x');
  std::vector<std::string> written;
  while (written.size() < 2.5 * kChunkBytes / padding.size()) {
    world.now += 1us;
    world.write(box, written.emplace_back(std::to_string(written.size()) + padding));
  }
  CHECK((world.lines({.name = "shop_web"}) == written));
  world.remove(box);
  CHECK((world.lines({.name = "shop-web-1"}) == written));
  CHECK(world.lines({.name = "shop_db"}).empty());
}

TEST_CASE("history: a pattern applies to each line's text") {
  LogWorld world;
  const LogWorld::Box& box = world.create("web", true);
  for (const char* text : {"error: a.b", "", "no ERROR here\r", "aXb \xff error"}) world.write(box, text);
  world.remove(box);
  const auto count = [&](const char* pattern) {
    return world.lines({.name = "shop", .pattern = pattern}).size();
  };
  CHECK(count("") == 4);
  CHECK(count("error") == 2);
  CHECK(count("(?i)error") == 3);
  CHECK(count("^error") == 1);
  CHECK(count("here$") == 1);
  CHECK(count("^$") == 1);
  CHECK(count("a\\.b") == 1);
  CHECK(count("b\\s+no") == 0);
  CHECK(count("2023") == 0);
  CHECK(world.search({.name = "shop", .pattern = "("}).error().code == Code::kInvalid);
}

TEST_CASE("history: a line that its driver has split is searched as one") {
  LogWorld world;
  const LogWorld::Box& box = world.create("web", true);
  world.write(box, "first", 'P');
  for (int i = 0; i < 5; ++i) world.write(box, std::string(8000, 'x'), 'P');
  world.write(box, "last");
  CHECK(world.lines({.name = "shop", .pattern = "^first.*last$"}).size() == 1);
}

TEST_CASE("history: a noisy service evicts only its own oldest logs") {
  LogWorld world;
  world.room.budget_bytes = 160 << 10;
  for (int i = 0; i < 30; ++i) {
    const LogWorld::Box& box = world.create(i < 2 ? "quiet" : "noisy", false);
    world.now += 1us;
    world.write(box, std::to_string(i));
    world.remove(box);
  }
  CHECK(world.lines({.name = "shop_quiet"}) == std::vector<std::string>{"0", "1"});
  const std::vector<std::string> noisy = world.lines({.name = "shop_noisy"});
  CHECK(noisy.size() >= 7);
  CHECK(noisy.size() <= 8);
  CHECK(noisy.back() == "29");

  const LogArchive archive(world.root + "/logs");
  const WallTime now = std::chrono::system_clock::now();
  CHECK(archive.trim(now + kLogRetention - 1h, 1 << 30).value() > 0);
  CHECK(archive.trim(now + kLogRetention + 1h, 1 << 30).value() == 0);
  CHECK(list_dir_or_empty(world.root + "/logs").empty());
}

TEST_CASE("history: a damaged chunk is reported, and a full disk retains nothing") {
  LogWorld world;
  for (const char* text : {"first", "second", "third"}) {
    const LogWorld::Box& box = world.create("web", false);
    world.now += 1us;
    world.write(box, text);
    world.room.is_disk_full = text == std::string("third");
    world.remove(box);
    REQUIRE(world.search({.name = "shop"}));
  }
  REQUIRE(write_file(LogArchive(world.root + "/logs").list({}).value().at(0).path, "damage"));
  const Report report = world.search({.name = "shop"}).value();
  REQUIRE(report.lines.size() == 1);
  CHECK(report.lines[0].text == "second");
  CHECK(report.gaps.size() == 1);
  CHECK(list_dir_or_empty(world.root + "/held").empty());
}

TEST_CASE("history: a page of lines never ends within one time") {
  std::vector<FoundLine> lines;
  for (const int second : {1, 2, 2, 2, 3}) lines.push_back({.workload = {}, .time = WallTime(second * 1s)});
  CHECK(keep_newest(lines, 2));
  CHECK(lines.size() == 4);
}

}  // namespace panal::history
