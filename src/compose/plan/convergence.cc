#include "compose/plan/convergence.h"

#include <algorithm>

#include "base/text.h"
#include "compose/plan/labels.h"

namespace panal::compose {
namespace {

std::string text_in(const JsonObject& object, std::string_view name) {
  const Json* there = object.if_contains(name);
  return there ? str(*there) : "";
}

bool is_outdated(const Container& container, const Target& target) {
  if (target.recreate != Recreate::kIfChanged) return target.recreate == Recreate::kAlways;
  // Some distributions build Compose without a version number.
  const bool may_be_newer =
      parse_int(container.version.substr(0, container.version.find('.'))).value_or(5) >= 5;
  const bool is_current = container.hash == target.hash ||
                          (may_be_newer && container.hash == target.hash_of_newer) ||
                          (!target.hash_of_older.empty() && container.hash == target.hash_of_older);
  return !is_current || container.image_id != target.image_id;
}

}  // namespace

Container container_of(const Json& listed) {
  Container out;
  if (!listed.is_object()) return out;
  const JsonObject& object = listed.get_object();
  out.id = text_in(object, "Id");
  out.state = text_in(object, "State");
  const Json* names = object.if_contains("Names");
  if (names && names->is_array()) {
    // Others are names that links gave it: "/web/db".
    for (const Json& name : names->get_array()) {
      if (str(name).rfind('/') == 0) out.name = str(name).substr(1);
    }
  }
  const Json* labels = object.if_contains("Labels");
  if (!labels || !labels->is_object()) return out;
  const JsonObject& all = labels->get_object();
  out.service = text_in(all, label::kService);
  out.hash = text_in(all, label::kHash);
  out.version = text_in(all, label::kVersion);
  out.image_id = text_in(all, label::kImage);
  out.is_one_off = text_in(all, label::kOneOff) == "True";
  out.number = static_cast<int>(parse_int(text_in(all, label::kNumber)).value_or(0));
  return out;
}

Changes changes_of(std::vector<Container> found, const Target& target) {
  // First those that stay longest: what is up to date, then low numbers.
  std::ranges::sort(found, [&](const Container& a, const Container& b) {
    const bool a_is_old = is_outdated(a, target);
    const bool b_is_old = is_outdated(b, target);
    return a_is_old != b_is_old ? b_is_old : a.number < b.number;
  });
  Changes out;
  int highest = 0;
  for (Container& container : found) {
    highest = std::max(highest, container.number);
    const bool is_too_many = std::ssize(out.keep) + std::ssize(out.recreate) >= target.count;
    auto& list = is_too_many ? out.remove : is_outdated(container, target) ? out.recreate : out.keep;
    list.push_back(std::move(container));
  }
  const int missing = target.count - static_cast<int>(out.keep.size() + out.recreate.size());
  for (int i = 1; i <= missing; ++i) out.create.push_back(highest + i);
  return out;
}

}  // namespace panal::compose
