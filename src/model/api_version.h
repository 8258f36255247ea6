// The Engine API versions that the daemon serves and the client requests, and the Docker releases that
// introduced them.
#pragma once

namespace panal {

inline constexpr const char* kMaxApiVersion = "1.55";
// The version of a request without a version prefix, and the version that the client requests. API 1.52
// removed fields that scripts read from such responses and from the output of `panal inspect`.
inline constexpr const char* kDefaultApiVersion = "1.51";

// The release that introduced kMaxApiVersion. Tools compare it with their minimum Docker version. It has no
// suffix, because cAdvisor rejects a string with two version numbers and minikube parses each part as a
// number.
inline constexpr const char* kDockerRelease = "29.6.0";
// The release of the docker CLI whose commands and output `panal` matches.
inline constexpr const char* kDockerCliRelease = "28.5.2";

}  // namespace panal
