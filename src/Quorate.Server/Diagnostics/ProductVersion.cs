using System.Reflection;

namespace Quorate.Server;

/// <summary>The version of this build.</summary>
internal static class ProductVersion
{
    /// <summary>The etcd API version that is reported. Clients check it, and some cannot parse a suffix.</summary>
    public const string Etcd = "3.7.0";

    /// <summary>The version with its commit, if that is known.</summary>
    public static readonly string Build =
        typeof(ProductVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion ?? "0.0.0";

    /// <summary>The version without its commit suffix, such as <c>0.1.0</c>.</summary>
    public static readonly string Text = Build.Split('+')[0];
}
