fn main() -> std::io::Result<()> {
    // With default stubs, an RPC that is not implemented returns UNIMPLEMENTED.
    tonic_build::configure()
        .generate_default_stubs(true)
        .compile_protos(&["paxos.proto"], &["."])
}
