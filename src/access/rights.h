// What one user owns and sees in one state of the swarm. This directory decides on requests and does no I/O.
//
// An object belongs to the stack in its label. Without one, it belongs to the stack with the longest name
// that is a prefix of its own, so that "shop" does not own "shop_admin_db" if there is a stack "shop_admin".
#pragma once
#include <functional>

#include "model/users.h"
#include "store/store.h"

namespace panal::access {

// Every denial has this reason, by which the audit log recognizes it.
inline constexpr ErrorReason kAccessDenied{"access denied"};

// Returns the labels of each standalone container on this node, which the store does not have.
using StandaloneLabels = std::function<std::vector<Labels>()>;

// It refers to its arguments. Do not keep it across a co_await.
class Rights {
 public:
  // `user` is null for a client with full access, and `store` on a node that is not a manager.
  Rights(const ApiUser* user, const UserDocument& users, const Store* store,
         StandaloneLabels standalone = {});

  // False for the role admin and for a client with full access. Every check then passes.
  bool is_limited() const { return user_ && user_->role != UserRole::kAdmin; }
  bool sees_all_stacks() const { return !is_limited() || user_->grants.stacks.empty(); }
  // These two require is_limited().
  const ApiUser& user() const { return *user_; }
  const UserGrants& grants() const { return user_->grants; }
  const UserDocument& users() const { return users_; }
  const Store& store() const { return store_; }
  std::vector<Labels> standalone_labels() const {
    return standalone_ ? standalone_() : std::vector<Labels>();
  }
  // Whether a grant has this host, or a wildcard above it. It requires is_limited().
  bool has_host(const std::string& host) const;

  // Each returns an empty string for an object of no stack.
  std::string stack_of_name(std::string_view name, std::string_view separators = "_") const;
  std::string stack_of_object(const Labels& labels, const std::string& name) const;
  std::string stack_of_task(const ClusterTask& task) const;

  bool owns(const std::string& stack) const { return !is_limited() || grants().stacks.contains(stack); }
  bool sees(const std::string& stack) const { return sees_all_stacks() || owns(stack); }
  bool sees(const Labels& labels, const std::string& name) const {
    return sees_all_stacks() || owns(stack_of_object(labels, name));
  }
  bool sees(const Service& service) const { return sees_all_stacks() || owns(stack_of(service.spec.labels)); }
  bool sees(const ClusterTask& task) const { return sees_all_stacks() || owns(stack_of_task(task)); }
  // Without a label, a secret or config that only others use is theirs, whatever its name.
  bool sees(Kind kind, const SecretObject& object) const;
  // Also true for a network that the user is granted, and for the ingress network.
  bool sees(const Network& network) const;
  bool sees(const ClusterNetwork& stored) const;

  // Like control::find_service(), but one of another stack is not found.
  Result<const Service*> find_service(const Store& store, const std::string& name) const;

  // `what` names the field and its value. `flag` and `value` are the grant that would permit it.
  std::unexpected<Error> deny(std::string_view what, std::string_view flag, std::string_view value) const;
  std::unexpected<Error> deny_without_admin(std::string_view what) const;
  // For a denial that is not about a missing right.
  std::unexpected<Error> deny(std::string_view reason) const;

 private:
  bool is_known_stack(const std::string& name) const;

  const ApiUser* const user_;
  const UserDocument& users_;
  const Store& store_;
  const StandaloneLabels standalone_;
};

}  // namespace panal::access
