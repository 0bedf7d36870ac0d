using System.CommandLine;
using Quorate.Node;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>Parses and formats peer addresses on the command line.</summary>
internal static class PeerUrls
{
    /// <summary>
    /// The default peer port. It is taken from the how-to guide of Permazen, whose command line Quorate imitates.
    /// </summary>
    private const int UsualPort = 9660;

    /// <summary>Creates the <c>--peer-urls</c> option.</summary>
    public static Option<string> Option()
    {
        var option = new Option<string>("--peer-urls")
        {
            Description = "The member's peer URLs, separated by commas.",
            HelpName = "URL,...",
            Required = true,
        };
        option.Validators.Add(result =>
        {
            if (Split(result.GetValueOrDefault<string>() ?? "").Count == 0)
            {
                result.AddError("--peer-urls needs at least one URL, such as http://10.0.0.1:2380");
            }
        });
        return option;
    }

    /// <summary>Parses a comma-separated list of URLs. The scheme is optional.</summary>
    public static IReadOnlyList<string> Split(string text) =>
        [.. text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(ToUrl)];

    /// <summary>Converts an address to a URL. The default port is 9660.</summary>
    public static string OfAddress(string address)
    {
        var text = address.Trim();
        if (NodeUrl.HasScheme(text))
        {
            return ToUrl(text);
        }

        // More than one colon without brackets means an IPv6 address.
        var isBare6 = text.Count(c => c == ':') > 1 && !text.StartsWith('[');
        var host = isBare6 ? $"[{text}]" : text;
        var hasPort = host.LastIndexOf(':') > host.LastIndexOf(']');
        return ToUrl(hasPort ? host : $"{host}:{UsualPort}");
    }

    /// <summary>Formats a URL for display, without its scheme if that is HTTP.</summary>
    public static string ToAddress(string url) => NodeUrl.ToAddress(url);

    /// <summary>Formats URLs as a comma-separated list that can be passed to a command-line option.</summary>
    public static string ToAddresses(IReadOnlyList<string> urls) => string.Join(',', urls.Select(ToAddress));

    private static string ToUrl(string text) => NodeUrl.FromAddress(text);
}
