#include "access/denials.h"

#include <algorithm>

#include "base/text.h"

namespace panal::access {

static constexpr size_t kMaxDenials = 50;

void Denials::add(const Result<>& checked) {
  if (checked) return;
  if (!first_) first_ = checked.error();
  for (std::string& line : split(checked.error().message, '\n'))
    if (lines_.size() < kMaxDenials && std::ranges::count(lines_, line) == 0)
      lines_.push_back(std::move(line));
}

Result<> Denials::result() const {
  if (!first_) return {};
  return fail(Error{first_->code, join(lines_, "\n"), first_->reason});
}

}  // namespace panal::access
