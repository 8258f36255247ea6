// Shared definitions for decoding API responses.
//
// The client's types are not those of model/, which describe what Panal stores and reject what it does not
// support. A response can come from any release of Panal or Docker, so decoding never fails: unknown fields
// are ignored, and a field that is missing, null or of another type has its default value.
#pragma once
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/json_path.h"
#include "base/time.h"

namespace panal::client {

using StringMap = std::map<std::string, std::string>;

// Reads a time in seconds since the Unix epoch.
inline WallTime unix_time_at(const Json& json, JsonPath path) {
  constexpr int64_t kMaxSeconds = INT64_MAX / 1'000'000'000;
  return WallTime(std::chrono::seconds(std::clamp(int_at(json, path), -kMaxSeconds, kMaxSeconds)));
}

// Decodes each element of a JSON array. A daemon may send null for an empty list.
template <class T>
std::vector<T> decode_list(const Json& json, JsonPath path = {}) {
  std::vector<T> out;
  for (const Json& item : array_at(json, path)) out.push_back(T::decode(item));
  return out;
}

// These decode the response of a call, or pass on its error.
template <class T>
Result<T> decode_response(const Result<Json>& response) {
  if (!response) return fail(response.error());
  return T::decode(*response);
}
template <class T>
Result<std::vector<T>> decode_list_response(const Result<Json>& response) {
  if (!response) return fail(response.error());
  return decode_list<T>(*response);
}

}  // namespace panal::client
