#include "swarm/volumes/options.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("volume options: the defaults apply without options") {
  CHECK(parse_volume_options({}).value() == VolumeOptions{});
  CHECK(parse_volume_options({{"keep", ""}, {"backup", " "}}).value() == VolumeOptions{});
}

TEST_CASE("volume options: every option is parsed") {
  const VolumeOptions options = parse_volume_options({{"replicas", "2"},
                                                      {"interval", "1d"},
                                                      {"failover", "Auto"},
                                                      {"max-pause", "250ms"},
                                                      {"keep", "daily:7, hourly:24"},
                                                      {"backup", "/mnt/nas//db/,weekly:4"}})
                                    .value();
  CHECK(options.replicas == 2);
  CHECK(options.interval == 24h);
  CHECK(options.failover == FailoverMode::kAuto);
  CHECK(options.max_pause == 250ms);
  CHECK(options.keep == std::vector<RetentionRule>{{"hourly", 1h, 24}, {"daily", 24h, 7}});
  CHECK(options.backup_directory == "/mnt/nas/db");
  CHECK(options.backup_keep == std::vector<RetentionRule>{{"weekly", 168h, 4}});
}

TEST_CASE("volume options: the size and the lag have limits") {
  const VolumeOptions options = parse_volume_options({{"size", "1.5g"}, {"max-lag", "1d"}}).value();
  CHECK(options.size_bytes == 1536U << 20U);
  CHECK(options.max_lag == 24h);
  CHECK(parse_volume_options({{"size", "0"}, {"max-lag", ""}}).value() == VolumeOptions{});
  for (const char* size : {"-1g", "10", "big", "1e30g"}) CHECK(!parse_volume_options({{"size", size}}));
  CHECK(parse_volume_options({{"max-lag", "9m"}}).error().message.contains("two intervals, which is 10m"));
}

TEST_CASE("volume options: a new schedule must leave room for other snapshots") {
  CHECK(check_retention(parse_volume_options({{"keep", "hourly:535,daily:365"}}).value()).has_value());
  const auto stored = parse_volume_options({{"keep", "hourly:1000,daily:365"}});
  CHECK(check_retention(stored.value()).error().message.contains("add up to 1365"));
  CHECK(parse_volume_options({{"keep", "daily:1001"}}).error().message.ends_with("from 1 to 900"));
}

TEST_CASE("volume options: an invalid value is rejected by the option's name") {
  const std::vector<std::pair<std::string, std::string>> invalid = {
      {"replicas", ""},     {"replicas", "-1"},     {"replicas", "9"},         {"replicas", "1.5"},
      {"interval", "5"},    {"interval", "0s"},     {"interval", "-5m"},       {"interval", "8d"},
      {"max-pause", "0"},   {"max-pause", "2m"},    {"failover", "yes"},       {"failover", ""},
      {"keep", "7"},        {"keep", "daily:0"},    {"keep", "yearly:1"},      {"keep", "daily:1,daily:2"},
      {"keep", "daily:1,"}, {"backup", "/mnt/nas"}, {"backup", "nas,daily:7"}, {"backup", "/mnt,daily"}};
  for (const auto& [key, value] : invalid) {
    CAPTURE(value);
    const auto parsed = parse_volume_options({{key, value}});
    REQUIRE(!parsed);
    CHECK(parsed.error().message.starts_with("invalid option " + key + "="));
  }
}

TEST_CASE("volume options: unsupported options and combinations are explained") {
  const auto error = [](const Labels& options) { return parse_volume_options(options).error().message; };
  for (const char* key : {"type", "device", "o"}) CHECK(error({{key, "x"}}).contains("use the local driver"));
  CHECK(error({{"replica", "1"}}).contains("did you mean replicas?"));
  CHECK(error({{"compression", "1"}}).contains("accepts replicas, interval"));
  CHECK(error({{"failover", "auto"}, {"replicas", "0"}}).contains("needs at least one replica"));
  CHECK(error({{"keep", std::string(5000, 'x')}}).contains("exceeds the limit"));
}

TEST_CASE("volume options: a name must be safe as a file name") {
  CHECK(check_volume_name("shop_db-1.0").has_value());
  for (const std::string name : {"", "a", ".db", "a/b", "db{{.Task.Slot}}"}) CHECK(!check_volume_name(name));
  CHECK(!check_volume_name(std::string(201, 'a')));
}

}  // namespace panal
