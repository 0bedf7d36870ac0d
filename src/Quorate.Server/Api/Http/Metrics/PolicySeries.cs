using Quorate.Node;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http.Metrics;

/// <summary>
/// The usage and limit metrics of each key prefix that has a policy. A prefix's byte count or key count is reported
/// only if the policy limits that count.
/// </summary>
internal static class PolicySeries
{
    public static void Write(MetricsPage page, MemberFigures figures)
    {
        foreach (var (policy, used, space, maxStored) in figures.Prefixes)
        {
            var prefix = ("prefix", PrintableBytes.Escape(policy.Prefix));
            page.Gauge("quorate_prefix_stored_bytes", "Size of a prefix with its history.", space.Stored, prefix);
            if (maxStored > 0)
            {
                page.Gauge(
                    "quorate_prefix_max_stored_bytes", "Size that a prefix may reach with its history.", maxStored,
                    prefix);
            }

            if (policy.MaxBytes > 0)
            {
                page.Gauge("quorate_prefix_max_bytes", "Limit on the size of a prefix.", policy.MaxBytes, prefix);
                page.Gauge(
                    "quorate_prefix_used_bytes", "Size of a prefix's current keys and values.", used.Bytes, prefix);
            }

            if (policy.MaxKeys > 0)
            {
                page.Gauge("quorate_prefix_max_keys", "Limit on the keys of a prefix.", policy.MaxKeys, prefix);
                page.Gauge("quorate_prefix_used_keys", "Number of keys of a prefix.", used.Keys, prefix);
            }
        }
    }
}
