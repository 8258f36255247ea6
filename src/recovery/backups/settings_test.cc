#include "recovery/backups/settings.h"

#include "swarm/testing/seeded_entropy_test.h"

namespace panal {

static const WallTime kFirstBackupDay = *parse_rfc3339("2027-01-07T00:00:00Z");

TEST_CASE("backup retention: rules are validated") {
  CHECK(parse_keep(" Daily:7, last:2")->size() == 2);
  CHECK(parse_keep("all")->empty());
  for (const char* text :
       {"", "daily", "daily:0", "yearly:1", "daily:1,daily:2", "daily:600,last:600", "all,daily:1"})
    CHECK_MESSAGE(!parse_keep(text), text);
}

TEST_CASE("backup retention: a burst of backups displaces no earlier one") {
  std::vector<BackupSummary> backups;
  backups.reserve(3);
  for (int day = 0; day < 3; ++day)
    backups.push_back({"day" + std::to_string(day), kFirstBackupDay + day * 24h, true});
  for (int i = 1; i < 10; ++i)
    backups.push_back({"burst" + std::to_string(i), kFirstBackupDay + 48h + i * 1min, true});
  CHECK(find_expired_backups(backups, *parse_keep("daily:3")).empty());
  CHECK(find_expired_backups(backups, *parse_keep("daily:2")) == std::vector<std::string>{"day0"});
  backups.push_back({"months later", kFirstBackupDay + 2400h, true});
  CHECK(find_expired_backups(backups, *parse_keep("daily:4")).size() == 9);
}

TEST_CASE("backup retention: a backup with the clock a year ahead expires in its turn") {
  const std::vector<BackupSummary> backups = {{"ahead", kFirstBackupDay + 8760h, true},
                                              {"first", kFirstBackupDay, true},
                                              {"second", kFirstBackupDay + 24h, true}};
  CHECK(find_expired_backups(backups, *parse_keep("daily:2")) == std::vector<std::string>{"ahead"});
}

TEST_CASE("backup retention: partial backups displace no complete one") {
  std::vector<BackupSummary> backups;
  backups.reserve(8);
  for (int day = 0; day < 8; ++day)
    backups.push_back({std::to_string(day), kFirstBackupDay + day * 24h, day < 4});
  for (const char* keep : {"last:3", "daily:3", "hourly:3"})
    CHECK_MESSAGE((find_expired_backups(backups, *parse_keep(keep)) == std::vector<std::string>{"0", "4"}),
                  keep);
}

TEST_CASE("backup retention: the newest and the newest complete backup always stay") {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    test::SeededEntropy random(seed);
    const auto rules = *parse_keep(random.chance(50) ? "last:1" : "hourly:2,daily:2,weekly:1");
    std::vector<BackupSummary> backups;
    std::string newest_complete;
    WallTime time = kFirstBackupDay;
    for (int i = 0; i < 50; ++i) {
      time += std::chrono::minutes(1 + random.below(random.chance(50) ? 30 : 3000));
      backups.push_back({std::to_string(i), time, random.chance(40)});
      if (backups.back().is_complete) newest_complete = backups.back().id;
      for (const std::string& id : find_expired_backups(backups, rules)) {
        REQUIRE((id != newest_complete && id != std::to_string(i)));
        std::erase_if(backups, [&id](const BackupSummary& backup) { return backup.id == id; });
      }
      REQUIRE(find_expired_backups(backups, rules).empty());
      REQUIRE(backups.size() < 20);
    }
  }
}

TEST_CASE("backup schedule: a partial backup is repeated when its node returns") {
  const BackupSettings settings;
  const WallTime start = kFirstBackupDay + 3h;
  BackupState state{.last = {.started = start, .finished = start + 1min, .id = "a"}};
  Store store;
  const auto next = [&] { return next_backup_time(settings, state, &store, start + 2min); };
  CHECK((next() == start + 24h));

  state.last.gaps = {{.node_id = "n", .is_node_down = true}};
  store.nodes["n"].state = NodeState::kDown;
  CHECK((next() == start + 24h));
  store.nodes["n"].state = NodeState::kReady;
  CHECK((next() == start + 2min));

  state.last = {.started = start, .finished = start, .error = "unreachable"};
  state.failures = 30;
  CHECK((next() == start + 2h));
  state.last.finished = start + 1000h;
  CHECK((next() == start + 2min));
}

}  // namespace panal
