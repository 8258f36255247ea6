// The Engine API version that the daemon serves and the client requests, and the Docker release that
// introduced it.
#pragma once

namespace panal {

inline constexpr const char* kApiVersion = "1.51";
// Tools compare this with their minimum Docker version. It has no suffix, because cAdvisor rejects a string
// with two version numbers and minikube parses each part as a number.
inline constexpr const char* kDockerRelease = "28.5.2";

}  // namespace panal
