#include "recovery/state/content_comparison.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

#include <map>

namespace panal {
namespace {

struct DatedFile {
  std::string content;
  int day = 10;
};
using DatedFiles = std::map<std::string, DatedFile>;

std::string rows(int first, int count, std::string_view separator = "\n") {
  std::string text;
  for (int row = first; row < first + count; ++row)
    text += fmt::format("{:016x}{:016x}{:016x}{}", std::hash<std::string>()(std::to_string(row)),
                        std::hash<std::string>()(std::to_string(-row)), row, separator);
  return text;
}

bool is_gone(const DatedFiles& copy, const DatedFiles& present,
             ContentComparison::Origin origin = ContentComparison::Origin::kOther) {
  const auto entry_of = [](const std::string& path, const DatedFile& file) {
    return TreeEntry{path, false, std::ssize(file.content), WallTime(std::chrono::days(file.day))};
  };
  ContentComparison comparison;
  for (const auto& [path, file] : copy) REQUIRE(comparison.add_copied(entry_of(path, file)));
  for (const auto& [path, file] : copy) {
    REQUIRE(comparison.begin_sample(std::ssize(file.content)));
    comparison.sample(file.content.substr(0, 7));
    comparison.sample(file.content.substr(std::min<size_t>(7, file.content.size())));
  }
  for (const auto& [path, file] : present)
    if (comparison.visit(entry_of(path, file))) comparison.read(file.content);
  return comparison.is_data_gone(origin);
}

DatedFiles photos(int count, int day) {
  DatedFiles files;
  for (int i = 0; i < count; ++i) files[fmt::format("/{}/{}.jpg", i / 10, i)] = {rows(100 * i, 100), day};
  return files;
}

}  // namespace

TEST_CASE("content comparison: a complete copy is no loss, with or without its times") {
  CHECK(!is_gone(photos(40, 10), photos(40, 10)));
  CHECK(!is_gone(photos(40, 10), photos(45, 11)));
  CHECK(!is_gone(photos(40, 10), photos(39, 10)));
}

TEST_CASE("content comparison: an interrupted or outdated copy is a loss") {
  CHECK(is_gone(photos(40, 10), photos(30, 10)));
  CHECK(is_gone(photos(40, 10), photos(39, 11)));
  CHECK(is_gone(photos(40, 10), photos(40, 9)));
  DatedFiles marked = photos(20, 10);
  marked["/.marker"] = {"1"};
  CHECK(is_gone(marked, {{"/.marker", {"1"}}}));
  CHECK(is_gone(marked, {{"/.marker", {"1"}}, {"/0/new.jpg", {"small", 11}}}));
}

TEST_CASE("content comparison: a database that has initialized itself is a loss, and a moved one is not") {
  const std::string catalog = rows(0, 5000);
  const DatedFiles copy = {{"/catalog", {catalog}}, {"/table", {rows(10'000, 100)}}, {"/pid", {"17"}}};
  CHECK(
      is_gone(copy, {{"/catalog", {catalog, 11}}, {"/table", {rows(20'000, 100), 11}}, {"/pid", {"9", 11}}}));
  CHECK(!is_gone(copy,
                 {{"/catalog", {catalog, 11}}, {"/table", {rows(10'010, 100), 11}}, {"/pid", {"9", 11}}}));
  CHECK(is_gone({{"/db", {rows(0, 50)}}}, {{"/db", {rows(100, 500), 11}}}));
  CHECK(!is_gone({{"/db", {rows(0, 50)}}}, {{"/db", {rows(0, 51), 11}}}));
}

TEST_CASE("content comparison: the same directory may rewrite a small file, but not lose it") {
  const DatedFiles copy = {{"/state", {"monday"}}};
  CHECK(is_gone(copy, {{"/state", {"tuesday", 11}}}));
  CHECK(!is_gone(copy, {{"/state", {"tuesday", 11}}}, ContentComparison::Origin::kSame));
  CHECK(is_gone(copy, {{"/other", {"tuesday", 11}}}, ContentComparison::Origin::kSame));
}

TEST_CASE("content comparison: a store may compact its files") {
  const DatedFiles copy = {{"/1.log", {rows(0, 300)}}, {"/2.log", {rows(300, 300)}}, {"/LOCK", {""}}};
  CHECK(!is_gone(copy, {{"/3.table", {rows(0, 600, ","), 11}}, {"/LOCK", {"", 11}}}));
  CHECK(!is_gone(copy, {{"/3.table", {rows(450, 150, ","), 11}}, {"/LOCK", {"", 11}}}));
  CHECK(is_gone(copy, {{"/3.table", {rows(5000, 100), 11}}, {"/LOCK", {"", 11}}}));
  CHECK(!is_gone(copy, {{"/3.compressed", {rows(5000, 100), 11}}, {"/LOCK", {""}}}));
  CHECK(is_gone(copy, {{"/1.log", {rows(5000, 100), 11}}, {"/LOCK", {"", 11}}}));
}

}  // namespace panal
