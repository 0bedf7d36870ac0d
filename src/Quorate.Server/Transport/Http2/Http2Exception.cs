using System.Diagnostics.CodeAnalysis;

namespace Quorate.Server.Transport.Http2;

/// <summary>Why a stream or a connection ends (RFC 9113, 7).</summary>
internal enum Http2Error
{
    None = 0,
    Protocol = 1,
    Internal = 2,
    FlowControl = 3,
    StreamClosed = 5,
    FrameSize = 6,
    RefusedStream = 7,
    Cancel = 8,
    Compression = 9,
    EnhanceYourCalm = 11,
}

/// <summary>
/// A client has violated the protocol or a limit. It gets the message in a GOAWAY and is disconnected.
/// </summary>
internal sealed class Http2Exception(Http2Error error, string message) : Exception(message)
{
    /// <summary>The error code for the GOAWAY frame.</summary>
    public Http2Error Error => error;

    public static void ThrowUnless([DoesNotReturnIf(false)] bool holds, Http2Error error, string otherwise)
    {
        if (!holds)
        {
            throw new Http2Exception(error, otherwise);
        }
    }
}
