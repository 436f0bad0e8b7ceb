#include "runtime/sockets/tls_session.hpp"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <new>
#include <utility>

namespace dunlin::sockets {

namespace {

using output_state = tls_session::output_state;

int take_record(BIO* output, const char* from, std::size_t size, std::size_t* taken) {
  auto& state = *static_cast<output_state*>(BIO_get_data(output));
  const auto record = std::string_view{from, size};
  try {
    if (state.sink != nullptr)
      (*state.sink)(record);
    else
      state.kept += record;
  } catch (const std::bad_alloc&) {  // not through C
    return -1;
  }
  *taken = size;
  return 1;
}

int give_input(BIO* input, char* to, std::size_t size, std::size_t* given) {
  auto& state = *static_cast<tls_session::input_state*>(BIO_get_data(input));
  *given = state.unread.copy(to, size);
  state.unread.remove_prefix(*given);
  if (*given == 0 && state.source != nullptr) *given = (*state.source)(to, size);
  BIO_clear_retry_flags(input);
  if (*given == 0) BIO_set_retry_read(input);
  return *given > 0 ? 1 : 0;
}

long control(BIO* /*output*/, int what, long /*number*/, void* /*other*/) {
  return what == BIO_CTRL_FLUSH ? 1 : 0;
}

/// Hands bytes on, instead of keeping them in memory as BIO_s_mem() does: long messages would be
/// copied twice more.
const BIO_METHOD* passing_method() {
  static const auto method = [] {
    auto made = std::unique_ptr<BIO_METHOD, decltype(&BIO_meth_free)>{
        BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "session"), &BIO_meth_free};
    if (!made) throw std::bad_alloc{};
    BIO_meth_set_write_ex(made.get(), take_record);
    BIO_meth_set_read_ex(made.get(), give_input);
    BIO_meth_set_ctrl(made.get(), control);
    return made;
  }();
  return method.get();
}

/// SSL_get_error() looks at the thread's errors. Clearing them costs more than looking.
void forget_errors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
}

}  // namespace

void tls_session::free_ssl::operator()(SSL* one) const { SSL_free(one); }

tls_session::tls_session(tls_context context, bool as_server)
    : context_(newest_of(std::move(context))), ssl_(SSL_new(context_->native_handle())) {
  auto* input = BIO_new(passing_method());
  auto* output = BIO_new(passing_method());
  if (!ssl_ || input == nullptr || output == nullptr) throw std::bad_alloc{};
  BIO_set_data(input, &input_);
  BIO_set_init(input, 1);
  BIO_set_data(output, &output_);
  BIO_set_init(output, 1);
  SSL_set_bio(ssl_.get(), input, output);  // which owns them now
  SSL_set_mode(ssl_.get(), SSL_MODE_RELEASE_BUFFERS);
  if (as_server)
    SSL_set_accept_state(ssl_.get());
  else
    SSL_set_connect_state(ssl_.get());
  // A server with several names chooses its certificate by this one. Addresses are never sent.
  if (const auto* name = X509_VERIFY_PARAM_get0_host(SSL_get0_param(ssl_.get()), 0))
    SSL_set_tlsext_host_name(ssl_.get(), name);
}

// Output never waits for room, so the only thing that can be missing is input.
tls_session::state tls_session::state_after(int outcome) {
  if (outcome > 0) return state::done;
  const auto why = SSL_get_error(ssl_.get(), outcome);
  if (why != SSL_ERROR_WANT_READ) return state::broken;
  if (!input_.unread.empty()) add_input("", 0);  // Lent bytes are given back now.
  return state::wants_more;
}

tls_session::state tls_session::handshake() {
  forget_errors();
  return state_after(SSL_do_handshake(ssl_.get()));
}

tls_session::state tls_session::read(char* to, std::size_t size, std::size_t& bytes,
                                     const source& from) {
  bytes = 0;
  input_.source = from ? &from : nullptr;
  forget_errors();
  // Each call of OpenSSL yields one record at most.
  while (!is_broken_) {
    std::size_t more = 0;
    const auto outcome = state_after(SSL_read_ex(ssl_.get(), to + bytes, size - bytes, &more));
    is_broken_ = outcome == state::broken;
    bytes += more;
    if (outcome != state::done || bytes == size || (input_.unread.empty() && !from)) break;
  }
  input_.source = nullptr;
  if (bytes > 0) return state::done;
  return is_broken_ ? state::broken : state::wants_more;
}

bool tls_session::write(const void* from, std::size_t size, const sink& to) {
  if (to && !output_.kept.empty()) to(std::exchange(output_.kept, {}));
  if (size == 0) return true;
  forget_errors();
  std::size_t bytes = 0;
  output_.sink = to ? &to : nullptr;
  const auto written = SSL_write_ex(ssl_.get(), from, size, &bytes);
  output_.sink = nullptr;
  return written == 1 && bytes == size;
}

bool tls_session::readable() {
  forget_errors();
  char byte = 0;
  return SSL_pending(ssl_.get()) > 0 || SSL_peek(ssl_.get(), &byte, 1) > 0;
}

bool tls_session::peer_has_ended() const {
  return (SSL_get_shutdown(ssl_.get()) & SSL_RECEIVED_SHUTDOWN) != 0;
}

void tls_session::end() {
  forget_errors();
  SSL_shutdown(ssl_.get());  // in mid-handshake it says nothing, and there is nothing to say
}

void tls_session::add_input(const char* from, std::size_t size) {
  copied_input_ = std::string(input_.unread).append(from, size);
  input_.unread = copied_input_;
}

void tls_session::lend_input(std::string_view bytes) {
  if (!input_.unread.empty()) return add_input(bytes.data(), bytes.size());
  input_.unread = bytes;
}

void tls_session::take_output(std::string& to) { to += std::exchange(output_.kept, {}); }

static std::string der_of(X509* certificate) {
  const auto size = certificate == nullptr ? 0 : i2d_X509(certificate, nullptr);
  if (size <= 0) return {};
  std::string der(static_cast<std::size_t>(size), '\0');
  auto* target = reinterpret_cast<unsigned char*>(der.data());
  i2d_X509(certificate, &target);
  return der;
}

std::string tls_session::peer_certificate() const {
  return der_of(SSL_get0_peer_certificate(ssl_.get()));
}

std::string tls_session::peer_authority() const {
  const auto* shown = SSL_get_peer_cert_chain(ssl_.get());
  if (shown == nullptr || sk_X509_num(shown) == 0) return {};
  return crypto::authority_over(peer_certificate(),
                                der_of(sk_X509_value(shown, sk_X509_num(shown) - 1)));
}

}  // namespace dunlin::sockets
