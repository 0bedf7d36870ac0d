using System.Net;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using Quorate.Client;

namespace Quorate.Server;

/// <summary>Binds and validates <see cref="EmbeddedNodeOptions"/>. Its errors name configuration keys.</summary>
internal sealed partial class EmbeddedNodeBinder : IValidateOptions<EmbeddedNodeOptions>
{
    /// <summary>Overwrites the options that the section sets.</summary>
    /// <exception cref="OptionsValidationException">A key is unknown, or a value is invalid.</exception>
    public static void Bind(IConfiguration section, EmbeddedNodeOptions options)
    {
        var values = new SettingValues(options);
        var source = new ConfigurationSettings(section, values.AddError);
        var prefix = section.GetSection("Client:Prefix");
        if (!string.IsNullOrWhiteSpace(prefix.Value))
        {
            // This property also records which setting the prefix came from, for the client's log.
            options.Client = options.Client with { BoundPrefix = prefix };
        }

        values.Read(source.Find);
        if (ToLogin(nameof(options.Join), values.JoinUser, values.JoinPassword) is { } join)
        {
            options.Join = options.Join with { Credentials = join };
        }

        if (ToLogin(nameof(options.Client), values.ClientUser, values.ClientPassword) is { } client)
        {
            var credentials = ClientCredentials.FromPassword(client.UserName, client.Password);
            options.Client = options.Client with { Credentials = credentials };
        }

        source.RejectUnknown();
        if (values.Errors.Count > 0)
        {
            throw new OptionsValidationException(Options.DefaultName, typeof(EmbeddedNodeOptions), values.Errors);
        }

        NetworkCredential? ToLogin(string key, string? user, string? password)
        {
            if (user is null != password is null)
            {
                values.AddError($"{section.GetSection(key).Path}:Password and User must be set together.");
            }

            return user is null || password is null ? null : new NetworkCredential(user, password);
        }
    }

    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, EmbeddedNodeOptions options)
    {
        var root = AppContext.BaseDirectory;
        string[] faults =
        [
            .. options.Faults(),
            .. QuorateServer.FindFaults(options.ToServerOptions(root), options.ToMemberOptions(root)),
        ];
        return faults.Length == 0
            ? ValidateOptionsResult.Success
            : ValidateOptionsResult.Fail(
                faults.Select(static fault => $"Invalid Quorate settings: {Flag().Replace(fault, ToKey)}."));
    }

    private static string ToKey(Match flag) => string.Join(
        " or ",
        SettingTable.All.Where(setting => setting.Flag == flag.Groups[1].Value)
            .Select(static setting => setting.Key).OfType<string>().DefaultIfEmpty(flag.Value));

    [GeneratedRegex(@"\B--([a-z-]+)")]
    private static partial Regex Flag();
}
