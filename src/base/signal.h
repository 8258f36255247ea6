// An event with any number of subscribers, which are called in the order of subscription. It is used only on
// the loop's thread.
#pragma once
#include <functional>
#include <memory>
#include <vector>

namespace panal {

// The subscriber is called until this is reset or destroyed. It may outlive its signal.
using Subscription = std::shared_ptr<const void>;

template <class... Args>
class Signal {
 public:
  using Subscriber = std::function<void(Args...)>;

  [[nodiscard]] Subscription subscribe(Subscriber subscriber) {
    std::erase_if(subscribers_, [](const auto& entry) { return entry.expired(); });
    auto subscription = std::make_shared<const Subscriber>(std::move(subscriber));
    subscribers_.push_back(subscription);
    return subscription;
  }
  // For a subscriber that stays valid for as long as the signal is emitted.
  void subscribe_permanently(Subscriber subscriber) {
    permanent_.push_back(subscribe(std::move(subscriber)));
  }

  // A subscriber may end any subscription, which takes effect at once, or add one for the next emission.
  void emit(Args... args) const {
    const auto subscribers = subscribers_;
    for (const auto& entry : subscribers)
      if (const auto subscriber = entry.lock()) (*subscriber)(args...);
  }

 private:
  std::vector<std::weak_ptr<const Subscriber>> subscribers_;
  std::vector<Subscription> permanent_;
};

}  // namespace panal
