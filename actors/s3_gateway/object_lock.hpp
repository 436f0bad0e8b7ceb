/// OBJECT LOCK: retention and legal hold between text and records. The partition enforces them.
/// Pure.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"
#include "runtime/http/exchange.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace dunlin::s3 {

/// None: the word is none of S3's.
std::optional<v1::Retention::Mode> retention_mode(std::string_view word);
std::optional<v1::LegalHold> legal_hold(std::string_view word);
std::string_view word_of(v1::LegalHold hold);

/// Throws InvalidArgument for a date that is none, or has passed.
v1::Retention read_retention(v1::Retention::Mode mode, std::string_view until, std::int64_t now_ms);

/// x-amz-object-lock-*. Throw InvalidArgument.
std::optional<v1::Retention> retention_in(const http::request& request, std::int64_t now_ms);
v1::LegalHold legal_hold_in(const http::request& request);

}  // namespace dunlin::s3
