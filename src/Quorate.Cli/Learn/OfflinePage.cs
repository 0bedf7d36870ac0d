using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quorate.Server.Api.Dashboard;

namespace Quorate.Cli.Learn;

/// <summary>Builds one HTML file that contains the lab's page and recordings, and loads nothing else.</summary>
internal static partial class OfflinePage
{
    // As on the server, the page cannot assign HTML. It cannot use the network either.
    private const string Policy =
        "default-src 'none'; script-src 'unsafe-inline' data:; style-src data:; img-src data:; base-uri 'none'; "
        + "form-action 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private const string Page = "learn/index.html";

    /// <exception cref="Shared.ScenarioException">A scenario is invalid.</exception>
    public static string Of(IEnumerable<CatalogEntry> entries)
    {
        // The serializer escapes "<", so a scenario's text cannot close the script element.
        var recorded = entries
            .Select(one => one with { Text = null, Recording = Recorder.Record(ScenarioFile.Parse(one.Text!)) })
            .ToArray();
        var catalog = JsonSerializer.Serialize(recorded, LabJson.Default.CatalogEntryArray);
        var modules = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var html = Link().Replace(DashboardFiles.ReadText(Page), link => Embed(Resolve(Page, link.Value), modules));
        var imports = string.Join(",\n", modules.Select(module => $"\"{module.Key}\": \"{module.Value}\""));
        return html.Replace("<!-- Recordings -->", $$$"""
            <meta http-equiv="Content-Security-Policy" content="{{{Policy}}}">
            <script type="importmap">{"imports": { {{{imports}}} } }</script>
            <script type="application/json" id="catalog">{{{catalog}}}</script>
            """, StringComparison.Ordinal);
    }

    // Returns a file as a data URL. Such a URL is no base for relative ones, so its imports use the import map.
    private static string Embed(string name, SortedDictionary<string, string> modules)
    {
        var text = Import().Replace(DashboardFiles.ReadText(name), import =>
        {
            var imported = Resolve(name, import.Value);
            if (modules.TryAdd(imported, ""))
            {
                modules[imported] = Embed(imported, modules);
            }

            return imported;
        });
        var bytes = Encoding.UTF8.GetBytes(text.Replace("import.meta.url", "location.href", StringComparison.Ordinal));
        return $"data:{DashboardFiles.ContentTypeOf(name).Replace(" ", "")};base64,{Convert.ToBase64String(bytes)}";
    }

    private static string Resolve(string from, string relative) =>
        new Uri(new Uri($"http://localhost/{from}"), relative).AbsolutePath[1..];

    [GeneratedRegex("""(?<=(src|href)=")[^"]+""")]
    private static partial Regex Link();

    [GeneratedRegex(@"(?<= from ')\.[^']+\.js(?=';)")]
    private static partial Regex Import();
}
