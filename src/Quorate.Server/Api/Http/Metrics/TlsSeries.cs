namespace Quorate.Server.Api.Http.Metrics;

/// <summary>The metrics of certificates and TLS handshakes.</summary>
internal static class TlsSeries
{
    public static void Write(MetricsPage page, NodeTls tls)
    {
        foreach (var expiry in tls.Expiries)
        {
            page.Gauge(
                "quorate_tls_certificate_expiry_timestamp_seconds",
                "When the certificate that a flag names expires, as a Unix timestamp.",
                expiry.NotAfter.ToUnixTimeSeconds(), ("flag", expiry.Flag.TrimStart('-')));
        }

        foreach (var context in (TlsContext[])[tls.Client, tls.Peer])
        {
            // Export each counter from zero if TLS is configured, so that rate() in Prometheus detects the first
            // failure.
            var counts = context.Failures.Counts;
            foreach (var reason in context.Options.HasCertificate || counts.Count > 0 ? TlsFailure.Reasons : [])
            {
                page.Counter(
                    "quorate_tls_handshake_failures_total", "Number of failed TLS handshakes.",
                    counts.GetValueOrDefault(reason), ("role", context.Role.Name), ("reason", reason));
            }
        }
    }
}
