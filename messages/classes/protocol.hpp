/// The calls of the partitions' module for storage classes. No CAF.
#pragma once

#include "messages/classes/pages.pb.h"
#include "messages/module_call.hpp"

#include <optional>

namespace dunlin::classes {

inline constexpr module_protocol<PageCommand, PageQuery, PageReply> protocol{4};
/// For PageQuery.are_named.
inline constexpr module_protocol<PageCommand, PageQuery, PageReply> batch_protocol{protocol.id, 20};
/// For PageCommand.debts.
inline constexpr module_protocol<PageCommand, PageQuery, PageReply> debt_protocol{protocol.id, 23};

/// Each page counts as one byte, because only the ids matter.
inline Reservation pages_of_item(const v1::Item& item, std::uint32_t set, const std::string& first,
                                 std::uint64_t count) {
  Reservation made;
  *made.mutable_item() = item;
  made.mutable_run()->set_replica_set(set);
  made.mutable_run()->set_first_page(first);
  made.mutable_run()->set_page_bytes(1);
  made.mutable_run()->set_length(count);
  return made;
}

inline v1::RoutedCommand reserving(const Reservation& pages) {
  PageCommand command;
  *command.mutable_reserve() = pages;
  v1::RoutedCommand wish;
  wish.mutable_route()->set_bucket_id(pages.item().bucket_id());
  *wish.mutable_command() = protocol.command(pages.item().bucket_id(), pages.item().key(), command);
  return wish;
}

inline v1::RoutedQuery asking_if_named(const Reservation& pages) {
  PageQuery query;
  *query.mutable_is_named() = pages;
  v1::RoutedQuery wish;
  wish.mutable_route()->set_bucket_id(pages.item().bucket_id());
  *wish.mutable_query() = protocol.query(pages.item().bucket_id(), pages.item().key(), query);
  return wish;
}

/// Returns nothing if the partition has not answered that question.
inline std::optional<bool> is_named_in(const v1::QueryReply& reply) {
  PageReply said;
  if (reply.status() != v1::CommandReply::OK || !said.ParseFromString(reply.payload())) return {};
  return said.named();
}

}  // namespace dunlin::classes
