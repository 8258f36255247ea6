#include "builder/cache/filter.h"

#include <doctest/doctest.h>

namespace panal {

static std::string matching_ids(const std::vector<std::string>& expressions) {
  const std::vector<CacheUsage> usages = {
      {.id = "abc1", .type = "regular", .description = "RUN make", .in_use = true},
      {.id = "abd2", .type = "exec.cachemount", .description = "cached mount", .shared = true}};
  const auto filter = parse_cache_filter(expressions);
  if (!filter) return filter.error().message;
  if (!*filter) return "all";
  std::string out;
  for (const auto& usage : usages)
    if ((*filter)(usage)) out += usage.id + " ";
  return out;
}

TEST_CASE("cache filters follow the buildx syntax") {
  CHECK(matching_ids({}) == "all");
  CHECK(matching_ids({""}) == "all");
  CHECK(matching_ids({"type==exec.cachemount"}) == "abd2 ");
  CHECK(matching_ids({"type!=exec.cachemount"}) == "abc1 ");
  CHECK(matching_ids({"id~=^ab"}) == "abc1 abd2 ");
  CHECK(matching_ids({"id~=c1$,inuse"}) == "abc1 ");
  CHECK(matching_ids({"inuse,shared"}) == "");
  CHECK(matching_ids({"inuse", "shared"}) == "abc1 abd2 ");
  CHECK(matching_ids({"shared==false"}) == "abc1 ");
  CHECK(matching_ids({"shared!=false"}) == "abd2 ");
  CHECK(matching_ids({"description=='RUN make'"}) == "abc1 ");
  CHECK(matching_ids({"size==3"}) == "invalid filter 'size' for the build cache");
  CHECK(matching_ids({"id~=("}).starts_with("invalid filter 'id~=('"));
}

TEST_CASE("cache_field_equals does not parse its value as a filter") {
  const CacheUsage usage{.id = "abc1", .type = "regular", .description = "RUN a,b==c"};
  CHECK(cache_field_equals(usage, "description", "RUN a,b==c"));
  CHECK(!cache_field_equals(usage, "description", "RUN a"));
}

}  // namespace panal
