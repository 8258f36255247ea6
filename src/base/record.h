// Compiles the copy, move and destructor of a large struct once instead of in every file that uses it. Put
// PANAL_RECORD(T) in the struct and PANAL_RECORD_MEMBERS(T) in one .cc file. T is then not an aggregate, so
// designated initializers do not compile.
#pragma once

#define PANAL_RECORD(T)       \
  T() = default;              \
  T(const T&);                \
  T(T&&) noexcept;            \
  T& operator=(const T&);     \
  T& operator=(T&&) noexcept; \
  ~T()

#define PANAL_RECORD_MEMBERS(T)            \
  T::T(const T&) = default;                \
  T::T(T&&) noexcept = default;            \
  T& T::operator=(const T&) = default;     \
  T& T::operator=(T&&) noexcept = default; \
  T::~T() = default
