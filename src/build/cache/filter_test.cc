#include "build/cache/filter.h"

#undef CHECK
#include <doctest/doctest.h>

namespace panal {

static std::string kept(const std::vector<std::string>& texts) {
  const std::vector<CacheUsage> all = {
      {.id = "abc1", .type = "regular", .description = "RUN make", .in_use = true},
      {.id = "abd2", .type = "exec.cachemount", .description = "cached mount", .shared = true}};
  const auto filter = parse_cache_filter(texts);
  if (!filter) return filter.error().message;
  if (!*filter) return "all";
  std::string out;
  for (const auto& usage : all)
    if ((*filter)(usage)) out += usage.id + " ";
  return out;
}

TEST_CASE("the build cache's filters are those of buildx") {
  CHECK(kept({}) == "all");
  CHECK(kept({""}) == "all");
  CHECK(kept({"type==exec.cachemount"}) == "abd2 ");
  CHECK(kept({"type!=exec.cachemount"}) == "abc1 ");
  CHECK(kept({"id~=^ab"}) == "abc1 abd2 ");
  CHECK(kept({"id~=c1$,inuse"}) == "abc1 ");
  CHECK(kept({"inuse,shared"}) == "");
  CHECK(kept({"inuse", "shared"}) == "abc1 abd2 ");
  CHECK(kept({"shared==false"}) == "abc1 ");
  CHECK(kept({"description=='RUN make'"}) == "abc1 ");
  CHECK(kept({"size==3"}) == "invalid filter 'size' for the build cache");
  CHECK(kept({"id~=("}).starts_with("invalid filter 'id~=('"));
}

TEST_CASE("a value that is compared as it stands is no filter's text") {
  const CacheUsage usage{.id = "abc1", .type = "regular", .description = "RUN a,b==c"};
  CHECK(cache_field_is(usage, "description", "RUN a,b==c"));
  CHECK(!cache_field_is(usage, "description", "RUN a"));
}

}  // namespace panal
