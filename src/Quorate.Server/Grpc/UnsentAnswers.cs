using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Grpc.InProcess;

namespace Quorate.Server.Grpc;

/// <summary>
/// The large answers that the client of one connection has not taken yet. A request of a few bytes can ask for
/// megabytes, on each of thousands of streams. So large ranges wait for their turn, and an answer that is already made
/// is dropped when there are far too many. Watches have a bound of their own.
/// </summary>
internal sealed class UnsentAnswers
{
    /// <summary>With so many bytes unsent, large ranges wait.</summary>
    public const long CrowdedBytes = 32 << 20;

    /// <summary>With so many bytes in more than a few answers, a further one is dropped.</summary>
    public const long BytesMax = 256 << 20;

    /// <summary>Smaller answers cost less than their streams, whose number is bounded.</summary>
    public const int LargeBytes = 8 << 10;

    // Huge ranges that are read at the same moment, one on each core, have all found room.
    private static readonly int FewMax = 16 + Environment.ProcessorCount;

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _turn = new(1);
    private long _bytes;
    private int _count;
    private long _unaryBytes;
    private volatile TaskCompletionSource? _room;

    private bool IsFull => Volatile.Read(ref _bytes) >= BytesMax && _count > FewMax;

    /// <summary>Whether a large answer to a call would be dropped now.</summary>
    public static bool AreTooMany(ServerCallContext context) => Of(context) is { IsFull: true };

    /// <summary>Those of a call's connection, if large ranges must wait there; else null.</summary>
    public static UnsentAnswers? FindCrowded(ServerCallContext context) =>
        Of(context) is { _room: not null } crowded ? crowded : null;

    /// <summary>Makes an answer when those who came before have made theirs, and there is room.</summary>
    public async Task<T> InTurnAsync<T>(Func<Task<T>> makeAsync, CancellationToken callerGone)
    {
        await _turn.WaitAsync(callerGone);
        try
        {
            await (_room?.Task.WaitAsync(callerGone) ?? Task.CompletedTask);
            return await makeAsync();
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Counts the one answer of a call until the call has ended.</summary>
    /// <exception cref="RpcException">It is to be dropped.</exception>
    public static void Hold(ServerCallContext context, int bytes)
    {
        if (bytes >= LargeBytes && Of(context) is { } unsent)
        {
            unsent.HoldUntilEnd(context, bytes);
        }
    }

    /// <summary>Ends a call only when its large answer has left. Kestrel would keep it, and tell nobody.</summary>
    public static async Task SeeOffAsync(HttpContext http, Task call)
    {
        await call;
        try
        {
            if (http.Response.BodyWriter is { CanGetUnflushedBytes: true, UnflushedBytes: >= LargeBytes } body)
            {
                await body.FlushAsync();
            }
        }
        catch (InvalidOperationException)
        {
            // The caller's deadline has ended the stream already.
        }
    }

    /// <summary>Counts a piece of a stream while it is written. No range waits for it: its reader may pause.</summary>
    /// <exception cref="RpcException">It is dropped.</exception>
    public static async Task HoldAsync(ServerCallContext context, int bytes, Func<Task> writeAsync)
    {
        var unsent = bytes >= LargeBytes ? Of(context) : null;
        unsent?.Add(bytes, isUnary: false);
        try
        {
            await writeAsync();
        }
        finally
        {
            unsent?.Remove(bytes, isUnary: false);
        }
    }

    private static UnsentAnswers? Of(ServerCallContext context) =>
        context is InProcessContext ? null : context.GetHttpContext().Features.Get<UnsentAnswers>();

    private void HoldUntilEnd(ServerCallContext context, int bytes)
    {
        Add(bytes, isUnary: true);
        context.GetHttpContext().Response.OnCompleted(() =>
        {
            Remove(bytes, isUnary: true);
            return Task.CompletedTask;
        });
    }

    private void Add(int bytes, bool isUnary)
    {
        lock (_gate)
        {
            if (IsFull)
            {
                // As after a broken connection: a write may be done.
                throw new RpcException(new Status(
                    StatusCode.Unavailable,
                    $"quorate: answer dropped, since {_bytes >> 20} MiB of earlier ones wait on this connection; "
                    + "read those first"));
            }

            _count++;
            _bytes += bytes;
            _unaryBytes += isUnary ? bytes : 0;
            if (_unaryBytes >= CrowdedBytes)
            {
                _room ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }

    private void Remove(int bytes, bool isUnary)
    {
        lock (_gate)
        {
            _count--;
            _bytes -= bytes;
            _unaryBytes -= isUnary ? bytes : 0;
            if (_unaryBytes < CrowdedBytes && _room is { } room)
            {
                _room = null;
                room.SetResult();
            }
        }
    }
}
