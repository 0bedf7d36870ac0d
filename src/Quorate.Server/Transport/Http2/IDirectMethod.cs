namespace Quorate.Server.Transport.Http2;

/// <summary>Answers small requests right on their streams, without an <c>HttpContext</c>.</summary>
internal interface IDirectMethod
{
    /// <summary>The header block that ends a call at its deadline.</summary>
    byte[] ExpiredHeaders { get; }

    /// <summary>
    /// Whether it takes a call at its headers, and reads the rest from <see cref="Http2Stream.Inline"/>.
    /// </summary>
    bool IsStreaming => false;

    /// <summary>The length that a request announces in its first bytes; 0 if they do not say.</summary>
    long AnnouncedLength(ReadOnlySpan<byte> start) => 0;

    /// <summary>When a call that begins now expires; null for never.</summary>
    DateTime? DeadlineOf(RequestHead head);

    /// <summary>
    /// Takes a whole request; false leaves it to the usual way. Called by the thread that reads the socket, so it must
    /// be brief. Who takes it calls <see cref="Http2Sender.Finish"/> once.
    /// </summary>
    /// <param name="client">Who has sent it.</param>
    /// <param name="stream">Where it has come.</param>
    /// <param name="body">Good only until this returns.</param>
    bool TryAnswer(Http2Client client, Http2Stream stream, ReadOnlySpan<byte> body);
}
