#include "access/field_table.h"

#include <doctest/doctest.h>

#include "model/cluster_json.h"
#include "model/volume_request.h"

namespace panal::access {
namespace {

// Visits every field that a codec would decode, and collects those that have no row.
class FieldWalker {
 public:
  static constexpr bool kReading = true;
  std::string path;
  std::vector<std::string> unclassified = {};
  size_t classified_count = 0;

  template <class T>
  void operator()(std::string_view key, T& value) {
    const std::string parent = std::exchange(path, path + "." + std::string(key));
    if (classify_field(path))
      ++classified_count;
    else
      visit(value);
    path = parent;
  }
  template <class T>
  void opt(std::string_view key, T& value) {
    (*this)(key, value);
  }
  void reject(std::string_view, std::string_view = {}) {}
  void reject_if_set(std::string_view) {}
  void reject_if_nonempty(std::string_view, std::string_view = {}) {}
  void ignore(std::string_view) {}

  template <class T>
  void visit(T& value) {
    if constexpr (requires { fields(*this, value); }) {
      fields(*this, value);
    } else if constexpr (
        !std::same_as<T, std::string> && !requires { typename T::key_type; } &&
        requires { typename T::value_type; }) {
      typename T::value_type item{};
      visit(item);
    } else {
      unclassified.push_back(path);
    }
  }
};

template <class T>
FieldWalker walk(const char* root) {
  FieldWalker walker{root};
  T request{};
  walker.visit(request);
  return walker;
}

// The fields of a build are in a structured binding, which does not compile if one is missing.
TEST_CASE("access: every field of a request is classified") {
  for (const FieldWalker& walker :
       {walk<ServiceSpec>("Service"), walk<VolumeCreateRequest>("Volume"), walk<Network>("Network")}) {
    CHECK_EQ(join(walker.unclassified, " "), "");
    CHECK(walker.classified_count >= 4);
  }
  CHECK(walk<ServiceSpec>("Unknown").unclassified.size() > 100);
}

TEST_CASE("access: a field without a row must be unset") {
  const ApiUser user{"ci", UserRole::kDeploy, {.stacks = {"shop"}}};
  const UserDocument users;
  const Rights rights(&user, users, nullptr);
  CHECK(check_fields(rights, "Volume", JsonObject{{"Name", "shop_db"}, {"New", JsonObject{{"Path", ""}}}}));
  const auto denied = check_fields(rights, "Volume", JsonObject{{"New", JsonObject{{"Path", "/"}}}});
  CHECK_EQ(denied.error().message,
           "access denied for user ci: the field New.Path; only the role admin permits it");
}

}  // namespace
}  // namespace panal::access
