// Operational errors. An Error has a code and a lower-case message without a final period, and callers
// prepend context with wrap(). A message that clients parse has the same text as in Docker. http_status()
// maps each code to an HTTP status.
#pragma once
#include <expected>
#include <string>
#include <string_view>
#include <utility>

namespace panal {

enum class Code {
  kInvalid,       // 400: the request is malformed
  kUnauthorized,  // 401
  kForbidden,     // 403
  kNotFound,      // 404
  kConflict,      // 409: the current state does not allow it
  kTooLarge,      // 413
  kNotModified,   // 304: the object is already in that state
  kInternal,      // 500
  kUnsupported,   // 501: a known feature is not implemented
  kUnavailable,   // 503: no swarm, no leader or no quorum
  kTimeout,       // 500: a deadline has passed
  kCancelled,     // 500: the client has left or the daemon is stopping
};

// A specific cause that callers branch on, so that no code has to inspect a message. The component that
// reports the error declares the reason in its header, and reasons are compared by identity:
//
//   inline constexpr ErrorReason kNotLeader{"not the leader"};
//   return fail(Code::kUnavailable, kNotLeader, "this node is not the leader");
//   if (result.error().is(kNotLeader)) ...
//
// A reason survives wrap() and TRY, but it is not stored or sent to other processes.
struct ErrorReason {
  constexpr explicit ErrorReason(std::string_view name) : name(name) {}
  ErrorReason(const ErrorReason&) = delete;
  ErrorReason& operator=(const ErrorReason&) = delete;

  std::string_view name;  // for debugging only
};

struct Error {
  Code code = Code::kInternal;
  std::string message;
  const ErrorReason* reason = nullptr;

  bool is(const ErrorReason& other) const { return reason == &other; }
};

template <class T = void>
using Result = std::expected<T, Error>;

inline std::unexpected<Error> fail(Code code, std::string message) {
  return std::unexpected(Error{code, std::move(message)});
}
inline std::unexpected<Error> fail(Code code, const ErrorReason& reason, std::string message) {
  return std::unexpected(Error{code, std::move(message), &reason});
}
inline std::unexpected<Error> fail(Error error) { return std::unexpected(std::move(error)); }

// Prepends context, as in "load image: open /x: no such file or directory".
inline Error wrap(std::string_view context, Error error) {
  error.message = std::string(context) + ": " + error.message;
  return error;
}

inline Error with_reason(const ErrorReason& reason, Error error) {
  error.reason = &reason;
  return error;
}

// Builds the error "CALL OBJECT: strerror". ENOENT becomes kNotFound, EEXIST and EBUSY become kConflict,
// ETIMEDOUT becomes kTimeout, and any other value becomes kInternal.
Error sys_error(int err, std::string_view call, std::string_view object = {});

int http_status(Code code);

}  // namespace panal

#define PANAL_CAT2(a, b) a##b
#define PANAL_CAT(a, b) PANAL_CAT2(a, b)
#define PANAL_TRY_IMPL(ret, tmp, decl, ...)              \
  auto tmp = (__VA_ARGS__);                              \
  if (!tmp) ret std::unexpected(std::move(tmp.error())); \
  decl = std::move(*tmp)
// TRY(auto x, expr) unwraps a Result, or returns its error from the enclosing function. TRYV(expr) discards
// the value. The CO_ variants are for coroutines.
#define TRY(decl, ...) PANAL_TRY_IMPL(return, PANAL_CAT(try_, __LINE__), decl, __VA_ARGS__)
#define CO_TRY(decl, ...) PANAL_TRY_IMPL(co_return, PANAL_CAT(try_, __LINE__), decl, __VA_ARGS__)
#define TRYV(...) \
  if (auto r_ = (__VA_ARGS__); !r_) return std::unexpected(std::move(r_.error()))
#define CO_TRYV(...) \
  if (auto r_ = (__VA_ARGS__); !r_) co_return std::unexpected(std::move(r_.error()))
