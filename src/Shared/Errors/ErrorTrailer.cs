namespace Shared;

/// <summary>
/// The gRPC trailer that identifies an error, such as <c>code=conflict reason=reserved outcome=not_done
/// retryable=true</c>. etcd and older members do not send it.
/// </summary>
internal sealed record ErrorTrailer(string Code, string? Reason, bool IsNotDone, bool Retryable)
{
    public const string Name = "quorate-error";

    /// <summary>The trailer with a readable message. It is binary, because the message may not be ASCII.</summary>
    public const string MessageName = "quorate-message-bin";

    /// <summary>Ignores unknown fields. Any outcome but <c>not_done</c> counts as unknown.</summary>
    public static ErrorTrailer? Parse(string? text)
    {
        var fields = text?.Split(' ').Select(static field => field.Split('=', 2)).ToList() ?? [];
        return Find("code") is { } code
            ? new(code, Find("reason"), Find("outcome") == "not_done", Find("retryable") == "true")
            : null;

        string? Find(string name) => fields.Find(field => field.Length == 2 && field[0] == name)?[1];
    }

    public override string ToString() => $"code={Code}{(Reason is null ? "" : $" reason={Reason}")} "
        + $"outcome={(IsNotDone ? "not_done" : "unknown")} retryable={(Retryable ? "true" : "false")}";
}
