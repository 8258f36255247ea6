// Parses the terms and results of `docker search`. The index is Docker Hub or a registry that supports the v1
// search API.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

struct SearchTerm {
  std::string index, term;  // `index` is "docker.io" or "host:5000"
};
Result<SearchTerm> parse_search_term(const std::string& text);
// An empty value or 0 selects Docker's default of 25.
Result<int> parse_search_limit(const std::string& text);

struct SearchHit {
  std::string name, description;
  bool official = false;
  int64_t stars = 0;
};
// Parses the response of an index and keeps at most `limit` results.
Result<std::vector<SearchHit>> parse_search_hits(std::string_view json, int limit);

}  // namespace panal
