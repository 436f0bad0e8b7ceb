#include "messages/operators/rules.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::operators {
namespace {

using Order = OperatorOrder;

outcome refused(std::string why) { return {.refusal = std::move(why)}; }
outcome denied(std::string why) { return {.refusal = std::move(why), .is_denied = true}; }
outcome stored(Operator record) { return {.record = std::move(record)}; }

bool is_printable(std::string_view text) {
  const auto is_control = [](unsigned char one) { return one < ' ' || one == '\x7f'; };
  return std::ranges::none_of(text, is_control) &&
         google::protobuf::internal::IsStructurallyValidUTF8(text.data(),
                                                             static_cast<int>(text.size()));
}

bool has_expired(const PersonalToken& token, std::int64_t now_ms) {
  return token.end_ms() != 0 && now_ms >= token.end_ms();
}

Operator new_operator(const std::string& name, const change_setting& at) {
  Operator made;
  made.set_name(name);
  made.set_generation(at.generation);
  made.set_added_ms(at.now_ms);
  return made;
}

outcome record_sign_in(const Operator& person, const change_setting& at) {
  if (person.source().empty()) return refused("a sign-in needs its source");
  if (at.subject && at.subject->revoked())
    return denied(fmt::format("the operator {} is revoked", person.name()));
  if (at.subject && at.subject->source() != person.source())
    return denied(fmt::format(
        "the name {} belongs to an operator who signs in another way; `dunlin operator remove` "
        "frees it",
        person.name()));
  auto record = at.subject ? *at.subject : new_operator(person.name(), at);
  record.set_source(person.source());
  record.set_may_change(person.may_change());
  return stored(std::move(record));
}

/// Returns the latest end that the caller may give the token, or 0 if there is no limit.
std::int64_t latest_end(const Operator& holder, const standing& caller, std::int64_t now_ms) {
  if (!holder.source().empty()) return now_ms + provider_token_life_ms;
  return caller.may_change ? 0 : caller.end_ms;
}

outcome with_new_token(Operator holder, const OperatorChange& change, const standing& caller,
                       std::int64_t now_ms) {
  const auto& order = change.order();
  if (!holder.source().empty() &&
      (change.by().name() != holder.name() || !change.by().token_id().empty()))
    return denied(fmt::format("{} gets a token only by signing in to the console through {}",
                              holder.name(), holder.source()));
  const auto may_change = holder.may_change() && caller.may_change;
  if (order.rights() == "change" && !may_change)
    return denied("a token cannot have more rights than its operator and its issuer");
  if (order.label().size() > label_bytes_max || !is_printable(order.label()))
    return refused(fmt::format("a label has at most {} bytes, on one line", label_bytes_max));

  const auto limit = latest_end(holder, caller, now_ms);
  auto end_ms = now_ms + (std::int64_t{order.lifetime_s()} * 1000);
  if (order.lifetime_s() == 0)
    end_ms = std::min(now_ms + token_life_ms, limit == 0 ? INT64_MAX : limit);
  if (limit != 0 && (order.never_expires() || end_ms > limit))
    return refused(holder.source().empty()
                       ? "the new token may not outlast the token that issues it"
                       : "the token of a person from an identity provider lasts at most 30 days");

  auto& all = *holder.mutable_tokens();
  all.erase(std::remove_if(all.begin(), all.end(),
                           [&](const PersonalToken& one) { return has_expired(one, now_ms); }),
            all.end());
  if (all.size() >= tokens_max)
    return refused(fmt::format("{} has {} tokens already; revoke one", holder.name(), tokens_max));
  auto& token = *all.Add() = change.token();
  token.set_may_change(may_change && order.rights() != "read");
  token.set_issued_ms(now_ms);
  token.set_end_ms(order.never_expires() ? 0 : end_ms);
  token.set_issued_by(change.by().name());
  token.set_label(order.label());
  return stored(std::move(holder));
}

outcome add_operator(const OperatorChange& change, const standing& caller,
                     const change_setting& at) {
  const auto& name = subject_of(change);
  if (at.subject)
    return refused(at.subject->revoked()
                       ? fmt::format("the operator {} is revoked; remove the name first", name)
                       : fmt::format("the operator {} exists already", name));
  auto made = new_operator(name, at);
  made.set_may_change(change.order().rights() == "change");
  made.set_added_by(change.by().name());
  return with_new_token(std::move(made), change, caller, at.now_ms);
}

outcome without_token(Operator holder, const std::string& id) {
  auto& all = *holder.mutable_tokens();
  const auto found = std::ranges::find(all, id, &PersonalToken::id);
  if (found == all.end()) return refused(fmt::format("{} has no token of that id", holder.name()));
  all.erase(found);
  return stored(std::move(holder));
}

outcome with_rights(Operator held, const std::string& rights) {
  if (rights.empty()) return refused("give the rights: read or change");
  if (!held.source().empty())
    return refused(fmt::format("{} decides the rights of {}", held.source(), held.name()));
  held.set_may_change(rights == "change");
  return stored(std::move(held));
}

outcome change_operator(Operator held, const OperatorChange& change, const standing& caller,
                        std::int64_t now_ms) {
  const auto& order = change.order();
  if (order.action() == Order::REMOVE) return {};
  if (order.action() == Order::REVOKE) {
    held.set_revoked(true);
    held.clear_tokens();
    return stored(std::move(held));
  }
  if (held.revoked()) return refused(fmt::format("the operator {} is revoked", held.name()));
  if (order.action() == Order::SET_RIGHTS) return with_rights(std::move(held), order.rights());
  if (order.action() == Order::REVOKE_TOKEN) return without_token(std::move(held), order.id());
  return with_new_token(std::move(held), change, caller, now_ms);
}

bool is_about_tokens(const Order& order) {
  return order.action() == Order::ISSUE_TOKEN || order.action() == Order::REVOKE_TOKEN;
}

}  // namespace

bool is_valid_name(std::string_view name) {
  return !name.empty() && name.size() <= name_bytes_max && is_printable(name);
}

standing standing_of(const Caller& caller, const Operator* held, std::int64_t now_ms) {
  if (!held || held->revoked() || held->generation() != caller.generation())
    return {fmt::format("the operator {} is revoked", caller.name())};
  const auto may_change = caller.may_change() && held->may_change();
  if (caller.token_id().empty()) return {.may_change = may_change};
  const auto token = std::ranges::find(held->tokens(), caller.token_id(), &PersonalToken::id);
  if (token == held->tokens().end()) return {"the personal token is revoked"};
  if (has_expired(*token, now_ms)) return {"the personal token has expired"};
  return {.may_change = may_change && token->may_change(), .end_ms = token->end_ms()};
}

const std::string& subject_of(const OperatorChange& change) {
  if (change.has_signed_in()) return change.signed_in().name();
  const auto& order = change.order();
  return order.name().empty() && is_about_tokens(order) ? change.by().name() : order.name();
}

outcome apply_change(const OperatorChange& change, const change_setting& at) {
  const auto& name = subject_of(change);
  if (!is_valid_name(name))
    return refused(fmt::format("give the operator's name: 1 to {} bytes without control characters",
                               name_bytes_max));
  if (change.has_signed_in()) return record_sign_in(change.signed_in(), at);
  const auto& order = change.order();
  const auto& by = change.by();
  const auto caller = by.name().empty() ? standing{.may_change = by.may_change()}
                                        : standing_of(by, at.caller, at.now_ms);
  if (!caller.refusal.empty()) return denied(caller.refusal);
  if (!caller.may_change && !(is_about_tokens(order) && name == by.name()))
    return denied("a caller that only reads may change only its own tokens");
  if (!caller.may_change && order.action() == Order::REVOKE_TOKEN && at.subject &&
      std::ranges::any_of(at.subject->tokens(), [&](const PersonalToken& one) {
        return one.id() == order.id() && one.may_change() && at.subject->may_change();
      }))
    return denied("a token that only reads cannot revoke one that may change");
  if (!Order::Action_IsValid(order.action()) || order.action() == Order::LIST)
    return refused("this node does not know that action");
  if (!order.rights().empty() && order.rights() != "read" && order.rights() != "change")
    return refused("the rights are read or change");
  if (order.action() == Order::ADD) return add_operator(change, caller, at);
  if (!at.subject)
    return refused(fmt::format("there is no operator {}: see dunlin operator list", name));
  return change_operator(*at.subject, change, caller, at.now_ms);
}

}  // namespace dunlin::operators
