// Reduces the lines of GET /panal/changes to what one user may see.
#pragma once
#include "api/api.h"

namespace panal {

class ChangeFilter {
 public:
  // Both must outlive the filter.
  ChangeFilter(ApiDeps& deps, const Call& call) : deps_(deps), call_(call) {}
  std::string apply(std::string_view line);

 private:
  void keep_own_rows(JsonObject& line);

  ApiDeps& deps_;
  const Call& call_;
  std::set<std::string> sent_ids_;
};

}  // namespace panal
