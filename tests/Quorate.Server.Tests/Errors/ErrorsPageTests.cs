using Shared;

namespace Quorate.Server.Tests.Errors;

/// <summary>Generates docs/reference/errors.md from the table of errors.</summary>
public sealed class ErrorsPageTests
{
    private const string Introduction =
        """
        # Errors

        <!-- Generated from ErrorTable.cs by `QUORATE_REWRITE=1 dotnet test --filter ErrorsPageTests`. -->

        An error has a code, an outcome, and often a reason that distinguishes it from others with that code. Treat a
        reason that is not listed here like the first row of its code.

        | Interface | Where to find them |
        |---|---|
        | [HTTP](../develop/http-api.md#errors), `--json` | `code`, `refusal` (the reason), `outcome` and `retryable` |
        | gRPC | The trailer `quorate-error`: `code=conflict reason=reserved outcome=not_done retryable=true` |
        | .NET | `QuorateException.Reason`, and `ServerError` or, for `Admin` calls, `Details` |

        The gRPC status and message are etcd's. If that message is fixed, the trailer `quorate-message-bin` explains the
        cause. The JSON gateway, canceled watches and errors of the gRPC protocol itself have no trailers.

        ## Outcomes and retries

        The outcome `not_done` or null means that nothing changed. With `unknown`, a write may have been applied, or may
        still be, and the client throws `OutcomeUnknown`. It also does so for `under_way`: that leadership transfer may
        still complete.

        A response overrides the table. A purge or a cluster setup that fails halfway has the outcome `unknown`. A read
        of a future revision, an edit whose keys keep changing, and a request that arrives too slowly are `retryable`.

        "Automatic" means that the .NET client retries the call. It resends a write with an unknown outcome only with a
        write id, so that it is applied once. `Admin` calls retry every `retryable` error. They report the reason
        of a code's first row, and `shutting_down` and `unreadable` as `Refused`.

        ## Command line

        For errors that arrive over gRPC, `--json` prints the code in the `--json` column, if there is one. A write with
        an unknown outcome has the code `timeout`. etcd sends no code, so the command
        derives one from the message, and reports a full quota as `no_space`. The outcome of `not_found` is null.

        The command line adds `unreachable`, `tls_handshake_failed` and `bad_answer` (not a Quorate node), and uses
        `transaction_lost` for a transaction that conflicted or expired.

        ## All errors

        HTTP also uses 408 and 505 for `invalid_argument`, and 414 and 431 for `too_large` ([limits](limits.md)). The
        gRPC message of a timeout may end with its likely cause.
        """;

    [Fact]
    public void The_page_lists_every_declared_error() => GeneratedPage.Verify(
        "errors.md",
        Introduction,
        GeneratedPage.Table(
            ["Code", "Reason", "Outcome", "Retry", "HTTP", "gRPC", ".NET", "`--json`"],
            ErrorTable.Rows.Select(static row => new[]
            {
                Code(row.Code), Code(row.Reason), OutcomeOf(row), RetryOf(row), $"{row.Status}",
                $"{row.Grpc} {Code(row.Text)}".Trim(), Code($"{row.Client}"), Code(row.CliCode),
            })));

    private static string Code(string? text) => text is null ? "" : GeneratedPage.Code(text);

    private static string OutcomeOf(DeclaredError row) => row.Effect switch
    {
        Effect.Asks => "null",
        Effect.NotDone => "`not_done`",
        _ => "`unknown`",
    };

    private static string RetryOf(DeclaredError row) => row.Retry switch
    {
        RetryRule.No => "no",
        RetryRule.Later => "yes",
        _ => row.Effect == Effect.Unknown ? "automatic, if idempotent" : "automatic",
    };
}
