// The precompiled header of the builds for tests, which are unoptimized. It has the headers that many unity
// batches include, and instantiates the templates that many of them use. common_code.cc compiles all of that
// once. Nothing calls the functions below.
#pragma once
#include <fmt/format.h>

#include "agent/executor.h"
#include "base/backoff.h"
#include "base/json_path.h"
#include "base/log.h"
#include "base/suggest.h"
#include "base/terminal_text.h"
#include "base/text_encoding.h"
#include "ca/server.h"
#include "dockerfile/mounts.h"
#include "dockerfile/plan.h"
#include "engine/containers/containers.h"
#include "engine/images/pull.h"
#include "engine/images/registry/uploader.h"
#include "engine/logs/json_file_writer.h"
#include "image/reference.h"
#include "io/tunnel.h"
#include "io/volume_pool.h"
#include "manager/manager.h"
#include "model/api_version.h"
#include "model/cluster_json.h"
#include "model/doctor_report.h"
#include "model/users.h"
#include "network/wireguard/topology.h"
#include "node/joiner.h"
#include "node/membership/context.h"
#include "node/prefetch_server.h"
#include "store/rules.h"
#include "swarm/http_ingress/route.h"
#include "swarm/transport.h"
#include "swarm/volumes/mounts.h"

namespace panal::common_code {

template <class T>
void use_value(T& target, T& first, T& second) {
  T moved(std::move(first));
  target = std::move(moved);
  if constexpr (std::is_default_constructible_v<T>) target = T();
  if constexpr (std::is_copy_constructible_v<T>) {
    first = T(std::as_const(second));
    target = std::as_const(second);
  }
}

template <class Range>
void use_range(Range& a, const Range& b) {
  use_value(a, a, a);
  for (auto& element : a) (void)element;
  for (const auto& element : b) a = Range{element};
  if (a.empty() || a.size() > 1) a.clear();
  a = Range(b.begin(), b.end());
  a.erase(a.begin());
}

template <class T>
void use_vector(std::vector<T>& a, const std::vector<T>& b) {
  use_range(a, b);
  a.reserve(1);
  a.resize(1);
  a.push_back(b.front());
  a.push_back(std::move(a.back()));
  a.emplace_back() = b[0];
  a.insert(a.end(), b.begin(), b.end());
  a.insert(a.end(), a.begin(), a.end());
  a.insert(a.begin(), a[0]);
  a.erase(a.begin(), a.end());
  a.pop_back();
}

template <class Tree>
void use_tree(Tree& a, const Tree& b, typename Tree::key_type key) {
  use_range(a, b);
  if (a.contains(key) && a.count(key) && a.find(key) != a.end() && b.find(key) != b.end()) a.erase(key);
  a.insert(*b.begin());
  a.insert(b.begin(), b.end());
  if constexpr (requires { a[key]; }) {
    a[key] = b.at(key);
    a.emplace(key, b.find(key)->second);
    a[std::move(key)] = a.begin()->second;
  } else {
    a.insert(std::move(key));
  }
}

template <class T>
void use_optional(std::optional<T>& a, const std::optional<T>& b) {
  use_value(a, a, a);
  const T value = a && b.has_value() ? *b : T();
  a = value;
  a = b.value_or(T());
  a = std::optional<T>(T());
  *a = std::move(a.value());
  a = std::nullopt;
  a.reset();
}

template <class T>
Task<T> use_task(Task<T> task) {
  co_return co_await std::move(task);
}

template <class T>
Task<Result<T>> use_result(Task<Result<T>> task) {
  Result<T> result = co_await std::move(task);
  use_value(result, result, result);
  if (!result) co_return fail(std::as_const(result).error());
  if (!result.has_value()) co_return std::unexpected(std::move(result.error()));
  if constexpr (!std::is_void_v<T>)
    if (result) co_return std::move(*result);
  co_return result;
}

template <class... T>
struct Use {
  static void values() { ((void)&use_value<T>, ...); }
  static void vectors() { ((void)&use_vector<T>, ...); }
  static void trees() { ((void)&use_tree<T>, ...); }
  static void optionals() { ((void)&use_optional<T>, ...); }
  static void tasks() { ((void)&use_task<T>, ...); }
  static void results() { ((void)&use_result<T>, ...); }
};

using Text = std::string;
using Texts = std::vector<Text>;
using TextSet = std::set<Text>;
template <class T>
using ByName = std::map<Text, T>;

inline void use_types() {
  Use<Error, Command, Container, Image, Network, Volume, ClusterNetwork, SecretObject, HttpRequest,
      HttpResponse, std::function<void()>, std::function<bool()>, std::deque<Text>>::values();
  Use<Text, Texts, std::pair<Text, Text>, int, int64_t, uint32_t, uint64_t, JsonObject, PortConfig,
      Mount>::vectors();
  Use<TextSet, std::set<uint64_t>, ByName<Text>, ByName<Texts>, ByName<TextSet>, ByName<int>, ByName<int64_t>,
      ByName<uint64_t>, ByName<Node>, ByName<Service>, ByName<ClusterTask>, ByName<ClusterVolume>>::trees();
  Use<Text, Texts, bool, int, int64_t, uint32_t, uint64_t, Error, Duration>::optionals();
  Use<Text, Texts, bool>::tasks();
  Use<void, Text, Texts, TextSet, ByName<Text>, std::optional<Text>, bool, int, int64_t, uint64_t, Json, Fd,
      HttpResponse>::results();
}

inline bool use_text(Text& text, std::string_view view, Texts& list, const ByName<Text>& map) {
  text = fmt::format("{}{}{}{}", text, view, 1, size_t{1}) + text + "" + (text + text) + ("" + text) + ' ';
  text = Text(view) + std::to_string(1) + std::to_string(size_t{1}) + std::to_string(int64_t{1});
  text = dump(JsonObject{{"text", text}, {"number", 1}, {"flag", true}, {"list", JsonArray{}}});
  text = view;
  text += view;
  text += ' ';
  text += "text";
  text += text.substr(text.find(' '), text.find("text"));
  list.emplace_back(view);
  std::ranges::sort(list);
  return std::ranges::find(list, text) == list.end() || list == Texts() || map == ByName<Text>() ||
         text == "text" || text == view || text.starts_with("text") || text.ends_with("text") ||
         view.starts_with("text") || view.contains(' ');
}

}  // namespace panal::common_code
