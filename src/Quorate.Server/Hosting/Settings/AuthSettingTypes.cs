namespace Quorate.Server;

/// <summary>Parses the values of <c>--auth-token</c> and <c>--bcrypt-cost</c>.</summary>
internal static class AuthSettingTypes
{
    public static readonly SettingType<JwtOptions?> Token =
        new("simple|jwt,...", ParseToken) { Format = static jwt => jwt is null ? "simple" : "jwt" };

    public static readonly SettingType<int> Cost = new("N", ParseCost);

    private static readonly string[] JwtNames = ["sign-method", "pub-key", "priv-key", "ttl"];

    // As in etcd, a cost that is out of range selects the default. An embedded node cannot log a warning about that, so
    // it rejects such a cost.
    private static int ParseCost(SettingInput input)
    {
        var range = $"from {AuthOptions.BcryptCostMin} to {AuthOptions.BcryptCostMax}";
        var isNumber = NumberText.TryParseInteger(input.Text, out var cost) && cost >= 0;
        if (isNumber && cost is 0 or (>= AuthOptions.BcryptCostMin and <= AuthOptions.BcryptCostMax))
        {
            return (int)cost;
        }

        if (!isNumber || input.Raw.IsFromConfiguration)
        {
            return input.Reject<int>($"a number {range}");
        }

        input.Values.Notes.Add($"{input.Raw.Source} {cost} is not {range}; using {input.Values.Node.Auth.BcryptCost}.");
        return input.Skip<int>();
    }

    // The value is never quoted in a message: it may be a secret that was given by mistake.
    private static JwtOptions? ParseToken(SettingInput input) =>
        input.Text.Split(',')[0].Trim().ToLowerInvariant() switch
        {
            "simple" => null,
            "jwt" => ParseJwt(input, ReadPairs(input)),
            _ => input.Fail<JwtOptions>(
                "must be simple, or jwt followed by options, as in jwt,sign-method=ES256,priv-key=FILE"),
        };

    private static Dictionary<string, string> ReadPairs(SettingInput input)
    {
        var pairs = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var (source, values) = (input.Raw.Source, input.Values);
        foreach (var item in input.Items.Skip(1))
        {
            if (item.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var value])
            {
                values.AddError($"each option of {source} must be NAME=VALUE");
            }
            else if (!JwtNames.Contains(name, StringComparer.OrdinalIgnoreCase))
            {
                values.Notes.Add(
                    $"Ignoring an unknown option of {source}; the options are {string.Join(", ", JwtNames)}.");
            }
            else if (!pairs.TryAdd(name, value))
            {
                values.AddError($"{source} sets {name} twice");
            }
        }

        return pairs;
    }

    private static JwtOptions ParseJwt(SettingInput input, Dictionary<string, string> pairs)
    {
        var jwt = new JwtOptions
        {
            SignMethod = Find("sign-method") ?? input.Fail<string>("needs a sign-method, such as sign-method=ES256"),
            PublicKeyFile = FindPath("pub-key"),
            PrivateKeyFile = FindPath("priv-key"),
        };
        return Find("ttl") is not { } text ? jwt
            : DurationText.TryParse(text, out var ttl) && ttl >= TimeSpan.FromSeconds(1) ? jwt with { Ttl = ttl }
            : input.Fail<JwtOptions>($"ttl '{text}' is not a duration of at least 1s with a unit, such as 5m");

        string? Find(string name) => pairs.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;

        string? FindPath(string name) => Find(name) is { } path ? input.Values.ExpandPath(path) : null;
    }
}
