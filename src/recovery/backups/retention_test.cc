#include "recovery/backups/retention.h"

#include "recovery/backups/expiry_plan.h"
#include "recovery/storage/job_log.h"
#include "swarm/testing/seeded_entropy_test.h"

namespace panal {

static const WallTime kRetentionDay = *parse_rfc3339("2027-01-07T00:00:00Z");

namespace {

// A target at which each backup is followed by expiry.
struct ExpiringTarget {
  BackupSettings settings;
  std::vector<BackupSummary> backups;
  WallTime now = kRetentionDay;
  std::map<std::string, WallTime> expired_at;

  void add(BackupSummary backup) {
    backup.time = now;
    backups.push_back(std::move(backup));
    const auto expired = select_expired(backups, settings);
    for (const std::string& id : *expired) expired_at[id] = now;
    std::erase_if(backups, [this](const BackupSummary& other) { return expired_at.contains(other.id); });
  }
  void add_scheduled(int count, const BackupSummary& pattern = {.is_complete = true}) {
    const NextBackup next = parse_backup_schedule(settings);
    for (int i = 0; i < count; ++i) {
      now = next(now);
      BackupSummary backup = pattern;
      backup.id = rfc3339(now);
      add(std::move(backup));
    }
  }
  void add_later(BackupSummary backup) {
    now += 1min;
    add(std::move(backup));
  }
  std::vector<BackupSummary> list() const {
    std::vector<BackupSummary> listed = backups;
    predict_expiry(settings, {}, now, listed);
    return listed;
  }
  bool has(const std::string& id) const { return std::ranges::count(backups, id, &BackupSummary::id) > 0; }
};

}  // namespace

TEST_CASE("backup retention: a burst of backups displaces no earlier one") {
  std::vector<BackupSummary> backups;
  backups.reserve(3);
  for (int day = 0; day < 3; ++day)
    backups.push_back({"day" + std::to_string(day), kRetentionDay + day * 24h, true});
  for (int i = 1; i < 10; ++i)
    backups.push_back({"burst" + std::to_string(i), kRetentionDay + 48h + i * 1min, true});
  CHECK(find_expired_backups(backups, *parse_keep("daily:3")).empty());
  CHECK(find_expired_backups(backups, *parse_keep("daily:2")) == std::vector<std::string>{"day0"});
  backups.push_back({"months later", kRetentionDay + 2400h, true});
  CHECK(find_expired_backups(backups, *parse_keep("daily:4")).size() == 9);
}

TEST_CASE("backup retention: a backup with the clock a year ahead expires in its turn") {
  const std::vector<BackupSummary> backups = {{"ahead", kRetentionDay + 8760h, true},
                                              {"first", kRetentionDay, true},
                                              {"second", kRetentionDay + 24h, true}};
  CHECK(find_expired_backups(backups, *parse_keep("daily:2")) == std::vector<std::string>{"ahead"});
}

TEST_CASE("backup retention: partial backups displace no complete one") {
  std::vector<BackupSummary> backups;
  backups.reserve(8);
  for (int day = 0; day < 8; ++day)
    backups.push_back({std::to_string(day), kRetentionDay + day * 24h, day < 4});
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
    WallTime time = kRetentionDay;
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

TEST_CASE("backup retention: the last ten manual backups stay for 30 days") {
  ExpiringTarget target;
  target.add_scheduled(1);
  for (int i = 0; i < 11; ++i)
    target.add_later({.id = std::to_string(i), .is_complete = true, .is_manual = true});
  for (int i = 0; i < 10; ++i) target.add_later({.id = "partial" + std::to_string(i), .is_manual = true});
  target.add_scheduled(30);
  CHECK(!target.has("0"));
  CHECK((target.has("1") && target.has("10") && target.has("partial0")));
  target.add_scheduled(2);
  CHECK(!target.has("10"));
}

TEST_CASE("backup retention: one backup with a wrong clock expires no manual one") {
  for (const Duration error : {8760h, -8760h}) {
    ExpiringTarget target;
    target.add_scheduled(1);
    target.add_later({.id = "manual", .is_complete = true, .is_manual = true});
    target.add_scheduled(2);
    target.now += error;
    target.add({.id = "wrong", .is_complete = true});
    CHECK(target.has("manual"));
  }
}

TEST_CASE("backup retention: a final copy stays for 30 days, unless the rules are shortened") {
  ExpiringTarget target;
  target.add_scheduled(1);
  target.add_later({.id = "final", .is_complete = true});
  target.add_later({.id = "next", .is_complete = true, .is_manual = true, .final_backup = "final"});
  for (int i = 0; i < 10; ++i)
    target.add_later({.id = std::to_string(i), .is_complete = true, .is_manual = true});
  target.add_scheduled(30);
  CHECK(target.has("final"));
  for (const char* keep : {"last:3", "daily:7,weekly:4", "monthly:1"}) {
    ExpiringTarget full = target;
    full.settings.keep = keep;
    full.add_later({.id = "room", .is_complete = true});
    CHECK_MESSAGE((!full.has("final") && !full.has("9")), keep);
  }
  target.add_scheduled(2);
  CHECK(!target.has("final"));
}

TEST_CASE("backup retention: only an item's end makes a copy final") {
  const BackupCopy copy{.snapshot = "1", .size_bytes = 1};
  const BackupItem volume{.repository = "v", .copy = copy, .id = "a"};
  const BackupItem image{.kind = BackupKind::kImage, .repository = "i", .copy = copy, .id = "b"};
  BackupItem new_volume = volume, new_image = image;
  new_volume.id = "c";
  new_image.id = "d";
  CHECK(!drops_final_copy({volume, image}, {.items = {volume, new_image}}));
  CHECK(drops_final_copy({volume, image}, {.items = {volume}}));
  CHECK(drops_final_copy({volume}, {.items = {new_volume}}));
  CHECK(!drops_final_copy({BackupItem{.id = "without a copy"}}, {}));
}

TEST_CASE("backup retention: the last whole copy outlasts those with a flaw") {
  CHECK(find_whole_backup({}, "previous").empty());
  CHECK(find_whole_backup({.copy = {.snapshot = "1"}}, "previous") == "previous");
  CHECK(find_whole_backup({.copy = {.snapshot = "1", .flaw = "x", .whole_backup = "a"}}, "previous") == "a");

  ExpiringTarget target{.settings = {.keep = "last:1"}};
  target.add({.id = "partial"});
  target.add_scheduled(100, {.whole_backups = {"partial"}});
  CHECK((target.has("partial") && target.backups.size() == 2));
  target.add_scheduled(1);
  CHECK(target.backups.size() == 1);
}

TEST_CASE("backup retention: each backup expires soon after its predicted time, and never before") {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    test::SeededEntropy random(seed);
    ExpiringTarget target{
        .settings = {.keep = seed % 2 == 0 ? "daily:3,weekly:2,monthly:2" : "daily:3,weekly:5"}};
    for (int i = 0; i < 20; ++i) {
      target.add_scheduled(1, {.is_complete = random.chance(80)});
      if (random.chance(50)) continue;
      target.add_later({.id = std::to_string(i),
                        .is_complete = random.chance(80),
                        .is_manual = random.chance(50),
                        .final_backup = random.chance(20) ? target.backups.back().id : ""});
    }
    // The daemon may have been off, and then takes the overdue backup at once.
    target.now += std::chrono::hours(random.chance(50) ? 0 : random.below(200));
    const std::vector<BackupSummary> listed = target.list();
    const bool is_overdue = parse_backup_schedule(target.settings)(target.backups.back().time) <= target.now;
    if (is_overdue) target.add({.id = "overdue", .is_complete = true});
    target.add_scheduled(70);
    for (const BackupSummary& backup : listed) {
      CHECK_MESSAGE(backup.expires <= target.expired_at[backup.id], seed, " ", backup.id);
      CHECK_MESSAGE(target.expired_at[backup.id] <= backup.expires + 48h, seed, " ", backup.id);
    }
  }
}

TEST_CASE("backup retention: no backup off the schedule breaks what the list has shown") {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    test::SeededEntropy random(seed);
    const char* keeps[] = {"daily:3,weekly:2", "last:4", "last:2,daily:3,weekly:5"};
    ExpiringTarget target{.settings = {.keep = keeps[seed % 3]}};
    std::vector<BackupSummary> promises;  // Their counts go down with each backup.
    for (int i = 0; i < 40; ++i) {
      target.now += std::chrono::minutes(1 + random.below(random.chance(50) ? 120 : 3000));
      const bool is_manual = random.chance(60);
      target.add({.id = std::to_string(i), .is_complete = random.chance(80), .is_manual = is_manual});
      std::erase_if(promises, [&](BackupSummary& promise) {
        const bool has_time = promise.expires != WallTime{};
        return (has_time && promise.expires <= target.now) ||
               ((is_manual || !has_time) && --promise.expires_after_count == 0);
      });
      for (const BackupSummary& promise : promises)
        REQUIRE_MESSAGE(target.has(promise.id), seed, " ", promise.id);
      std::ranges::copy(target.list(), std::back_inserter(promises));
    }
  }
}

TEST_CASE("backup retention: a backup that only a count keeps shows that count instead of a time") {
  ExpiringTarget target{.settings = {.keep = "last:3"}};
  target.add_scheduled(2);
  const BackupSummary oldest = target.list().front();
  CHECK((oldest.expires == WallTime{} && oldest.expires_after_count == 2));
  target.add_scheduled(2);
  CHECK(!target.has(oldest.id));
}

TEST_CASE("backup retention: only its own swarm and machine let a last backup expire") {
  const BackupSummary original{.is_complete = true, .writer = "a", .job = make_job_id("1", "first")};
  const BackupSummary clone{.is_complete = true, .writer = "a", .job = make_job_id("2", "second")};
  const BackupSummary restored{.is_complete = true, .writer = "b", .job = original.job};
  for (const BackupSummary& other : {clone, restored}) {
    ExpiringTarget target{.settings = {.keep = "last:1"}};
    target.add_scheduled(2, original);
    const std::string common = target.backups.back().id;
    target.add_scheduled(400, other);
    REQUIRE((target.has(common) && target.backups.size() == 2));
    CHECK((target.list().front().expires == WallTime{} && target.list().front().expires_after_count == 0));
    target.add_scheduled(1, original);
    CHECK(!target.has(common));
  }
}

TEST_CASE("backup retention: a backup without a fingerprint expires by the rules") {
  ExpiringTarget target{.settings = {.keep = "last:1"}};
  target.add_scheduled(1, {.is_complete = true, .job = "1"});
  target.add_scheduled(1, {.is_complete = true, .job = make_job_id("2", "machine")});
  CHECK(target.backups.size() == 1);
}

TEST_CASE("backup retention: the newest backup at a start stays until an original could have written") {
  const BackupSettings settings{.keep = "last:1"};
  std::vector<BackupSummary> backups = {{"common", kRetentionDay + 3h, true}};
  BackupState state;
  hold_common_backups(backups, settings, /*is_first_job=*/true, kRetentionDay + 12h, state.jobs);
  backups.push_back({"second", kRetentionDay + 12h, true});
  predict_expiry(settings, state, kRetentionDay + 12h, backups);
  CHECK(backups.front().expires == kRetentionDay + 51h);
  for (const Duration time : {13h, 27h, 51h}) {
    hold_common_backups(backups, settings, /*is_first_job=*/false, kRetentionDay + time, state.jobs);
    CHECK(select_expired(backups, settings, state)->size() == (time == 51h ? 1 : 0));
  }
}

TEST_CASE("backup retention: a failed check stops expiry only until the damage is known") {
  const BackupSettings settings{.keep = "last:1"};
  std::vector<BackupSummary> backups = {
      {"a", kRetentionDay, true}, {"b", kRetentionDay + 1h, true}, {"c", kRetentionDay + 2h, true}};
  BackupState state{.check_error = "damaged", .spare_backups = {"b"}};
  predict_expiry(settings, state, kRetentionDay + 2h, backups);
  CHECK((select_expired(backups, settings, state)->empty() && backups[0].expires == WallTime{}));

  state.is_damage_known = true;
  predict_expiry(settings, state, kRetentionDay + 2h, backups);
  CHECK(*select_expired(backups, settings, state) == std::vector<std::string>{"a"});
  CHECK((backups[0].expires == kRetentionDay + 2h && backups[1].expires == WallTime{}));
}

TEST_CASE("backup retention: an unlisted copy stays while a clone may be about to list it") {
  const WallTime now = kRetentionDay + 100h;
  const std::vector<ResticSnapshot> snapshots = {{"own", "w-1", now},
                                                 {"clone", "w-2", now},
                                                 {"older clone", "w", now},
                                                 {"old", "w-3", kRetentionDay},
                                                 {"foreign", "x", kRetentionDay}};
  CHECK((select_unneeded_copies("r", snapshots, {}, {}, "w", {.hosts = {"w-1"}}, now) ==
         std::vector<std::string>{"own", "old"}));
}

}  // namespace panal
